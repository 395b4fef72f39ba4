import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createTempDirectory } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { runScriptedNight } from '../../testing/scripted-nights.ts';

const NIGHTS = { few: 73, many: 365 };
/** Five times the nights may take this multiple of the time. */
const CPU_RATIO_MAX = 6;
const DAY_MS = 86_400_000;
const SCRIPT = { budgetS: 1_200, found: [{ finding: 'store: lost', kind: 'lost-write' }] } as const;

export const nightlyPlanning: Scenario = {
  name: 'nightly-planning',
  promise: `the time to plan a night grows at most linearly up to a log of ${NIGHTS.many} nights`,
  async run({ log }) {
    await using directory = await createTempDirectory();
    const file = path.join(directory.path, 'nights/log.jsonl');
    const { result } = await runScriptedNight(directory.path, SCRIPT);
    const lines = readFileSync(file, 'utf8');
    const measureCpuSeconds = async (nights: number): Promise<number> => {
      writeFileSync(file, '');
      for (let age = nights; age > 0; age--) {
        const date = new Date(Date.now() - age * DAY_MS).toISOString().slice(0, 10);
        const name = date.replaceAll('-', '') + result.night.slice(8);
        appendFileSync(
          file,
          lines.replaceAll(result.night, name).replaceAll(result.startedAt.slice(0, 10), date),
        );
      }
      const before = process.cpuUsage();
      await runScriptedNight(directory.path, SCRIPT);
      const { user, system } = process.cpuUsage(before);
      return (user + system) / 1e6;
    };
    const [few, many] = [await measureCpuSeconds(NIGHTS.few), await measureCpuSeconds(NIGHTS.many)];
    log(
      `all jobs and reports of a night: ${few.toFixed(1)} s after ${NIGHTS.few} nights, ${many.toFixed(1)} s after ${NIGHTS.many}`,
    );
    must(many <= CPU_RATIO_MAX * few, `the time grew ${(many / few).toFixed(1)} times`);
  },
};
