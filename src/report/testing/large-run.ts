import { appendFileSync, writeFileSync } from 'node:fs';
import { RunStatistics } from '../../analysis/statistics/run-statistics.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { type TemporaryRunDirectory, createSampleRunDirectory } from './sample-run.ts';

const LINES_PER_WRITE = 20_000;
const CLIENT_COUNT = 50;

/** Creates the sample run with a generated history of the given size, and matching statistics. */
export async function createLargeRun(
  operations: number,
  durationNs = 600e9,
): Promise<TemporaryRunDirectory> {
  const run = await createSampleRunDirectory();
  const statistics = new RunStatistics({ startNs: 0 });
  const stepNs = durationNs / operations;
  writeFileSync(run.paths.history, '');
  let lines: string[] = [];
  for (let i = 0; i < operations; i++) {
    const f = i % 3 === 0 ? 'write' : 'read';
    // Latencies are deterministic, around two milliseconds, with a thin tail.
    const spread = ((i * 7919) % 1000) / 1000;
    const latencyNs = Math.round(2e6 * 10 ** ((spread - 0.5) * 1.5 + 30 * (spread - 0.5) ** 9));
    const outcome = i % 97 === 0 ? 'fail' : 'ok';
    const intendedNs = Math.round(i * stepNs);
    const completedNs = intendedNs + latencyNs;
    const client = `"process":${i % CLIENT_COUNT},"f":"${f}","key":"k${Math.floor(i / 200)}","node":"n1"`;
    lines.push(
      `{"index":${2 * i},"time":${intendedNs},"type":"invoke",${client},"value":${i}}\n`,
      `{"index":${2 * i + 1},"time":${completedNs},"type":"${outcome}",${client},"value":${i}}\n`,
    );
    statistics.record({ f, outcome, isMutation: f === 'write', intendedNs, completedNs });
    if (lines.length < LINES_PER_WRITE && i < operations - 1) continue;
    appendFileSync(run.paths.history, lines.join(''));
    lines = [];
  }
  await writeJson(run.paths.stats, statistics.snapshot(durationNs + 1e9));
  return run;
}
