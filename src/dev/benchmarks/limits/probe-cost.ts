import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../../acceptance/gong.ts';
import { STORES_DIR } from '../../acceptance/own-stores.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

const REQUESTS_PER_SECOND_MAX = 200;
const REPORT_PEAK =
  "process.on('exit', () => console.error(`peak ${process.resourceUsage().maxRSS} KiB`))";

export const probeCost: Scenario = {
  name: 'probe-cost',
  promise:
    'the default probe sends each endpoint at most 200 requests per second, uses one key, and needs ' +
    'at most twice the memory for 30 minutes as for 3',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const target = path.join(STORES_DIR, 'lagging/target.mjs');
    const measure = async (seconds: number): Promise<number> => {
      const line = `stale --target ${target} --set lagMs=3000 --duration ${seconds}s --json`;
      const args = [
        '--import',
        `data:text/javascript,${REPORT_PEAK}`,
        GONG_PROGRAM,
        ...line.split(' '),
      ];
      const { stdout, stderr } = await startProcess(args, { id, cwd: directory.path, exit: 0 })
        .ended;
      const run = path.resolve(directory.path, JSON.parse(stdout).directory);
      for (const node of ['n1', 'n2']) {
        const lines =
          readFileSync(path.join(run, `logs/${node}.log`), 'utf8').match(/^\{.*/gm) ?? [];
        const counts: { requests: number; keys: number }[] = lines.map((one) => JSON.parse(one));
        // The node logs once a second, and its timer may be late.
        const rate = counts.reduce((sum, { requests }) => sum + requests, 0) / seconds;
        log(`${seconds} s, ${node}: ${rate.toFixed(0)} requests/s, ${counts.at(-1)?.keys} key`);
        must(
          rate <= REQUESTS_PER_SECOND_MAX && counts.at(-1)?.keys === 1,
          'the probe is too heavy',
        );
      }
      return (
        Math.max(...Array.from(stderr.matchAll(/^peak (\d+) KiB/gm), ([, size]) => Number(size))) /
        1024
      );
    };
    const seconds = isShort ? 30 : 180;
    const [brief, long] = await Promise.all([measure(seconds), measure(10 * seconds)]);
    log(
      `peak memory: ${brief.toFixed(0)} MiB for ${seconds} s, ${long.toFixed(0)} MiB for ten times as long`,
    );
    must(long <= 2 * brief, 'the memory grows too fast');
  },
};
