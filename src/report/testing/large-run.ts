import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { RunStatistics } from '../../analysis/statistics/run-statistics.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { nodeLogPath, type RunPaths } from '../../results/paths.ts';
import {
  type TemporaryRunDirectory,
  createSampleRunDirectory,
  SAMPLE_MANIFEST,
} from './sample-run.ts';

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

/** Adds three probed nodes to a large run, with logs of `bytes` in total that cover its duration. */
export function addNodeLogs(paths: RunPaths, bytes: number, durationNs = 600e9): void {
  const nodes = ['n1', 'n2', 'n3'];
  const probes = Array.from({ length: durationNs / 200e6 }, (_, i) =>
    nodes.map((node) => {
      const status = { role: node === 'n1' ? 'leader' : 'follower', term: 1, pid: null };
      return `${JSON.stringify({ time: i * 200e6, type: 'status', node, ...status })}\n`;
    }),
  );
  writeFileSync(paths.cluster, probes.flat().join('') + readFileSync(paths.cluster, 'utf8'));
  mkdirSync(paths.logsDir, { recursive: true });
  const message = `<b>request</b> ${'handled '.repeat(45)}\n`;
  const count = Math.ceil(bytes / nodes.length / (message.length + 25));
  const startMs = Date.parse(SAMPLE_MANIFEST.startedAt);
  const timeOf = (i: number): string =>
    new Date(startMs + (i * durationNs) / 1e6 / count).toISOString();
  const log = Array.from({ length: count }, (_, i) => `${timeOf(i)} ${message}`).join('');
  for (const node of nodes) writeFileSync(nodeLogPath(paths, node), log);
}
