// Measures the failover time of the reference node and etcd: npm run bench:failover [-- --short …]
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { formatTable } from '../../../report/text/table.ts';
import { mannWhitneyGreater } from '../rank-test.ts';
import { startBenchClusters, exitOnSignals, RESULTS_DIR } from './bring-up.ts';
import { measureLeaderKill, measureLeaderTransfer } from './failover.ts';
import type { BenchmarkedCluster } from './system.ts';

const HELP = `npm run bench:failover -- [options]

  --short            five kills and two transfers
  --kills N          leader kills for each system (default 30)
  --transfers N      leadership transfers for each system (default 10)
  --minutes N        start no measurement after this time (default 11)
  --json FILE        the result file (default results/bench-failover.json)
  GONG_REQUIRE=etcd  fail if etcd is not installed
`;
const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    kills: { type: 'string' },
    transfers: { type: 'string' },
    minutes: { type: 'string', default: '11' },
    json: { type: 'string', default: path.join(RESULTS_DIR, 'bench-failover.json') },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}

function parseNonNegativeFlag(name: string, text: string): number {
  const value = Number(text);
  if (value >= 0) return value;
  process.stderr.write(`--${name} takes a number, not ${text}\n${HELP}`);
  return process.exit(64);
}

const kills = parseNonNegativeFlag('kills', values.kills ?? (values.short ? '5' : '30'));
const transfers = parseNonNegativeFlag(
  'transfers',
  values.transfers ?? (values.short ? '2' : '10'),
);
const deadlineMs = performance.now() + 60_000 * parseNonNegativeFlag('minutes', values.minutes);
const SIGNIFICANCE_LEVEL = 0.05;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** The measurements of one system in milliseconds, in chronological order. */
interface FailoverTimes {
  readonly kills: number[];
  readonly transfers: number[];
  readonly calm: number[];
  /** The errors of failed transfers. */
  readonly refused: string[];
}

/** Alternates between the systems, so that noise affects all alike. */
async function measureFailoverTimes(
  systems: readonly BenchmarkedCluster[],
): Promise<ReadonlyMap<BenchmarkedCluster, FailoverTimes>> {
  const taken = new Map<BenchmarkedCluster, FailoverTimes>();
  for (const nodes of systems)
    taken.set(nodes, { kills: [], transfers: [], calm: [], refused: [] });
  const inTurn = async (
    count: number,
    act: (nodes: BenchmarkedCluster, to: FailoverTimes) => Promise<void>,
  ) => {
    for (let i = 0; i < count && performance.now() < deadlineMs; i++) {
      for (const [nodes, to] of taken) await act(nodes, to);
    }
  };
  await inTurn(kills, async (nodes, to) => {
    const ms = await measureLeaderKill(nodes);
    to.kills.push(ms);
    process.stderr.write(`${nodes.name} without a leader for ${ms.toFixed(0)} ms\n`);
  });
  await inTurn(transfers, async (nodes, to) => {
    try {
      const { gapMs, calmGapMs } = await measureLeaderTransfer(nodes);
      to.transfers.push(gapMs);
      to.calm.push(calmGapMs);
      process.stderr.write(`${nodes.name} transferred leadership in ${gapMs.toFixed(1)} ms\n`);
    } catch (error) {
      to.refused.push(String(error));
      process.stderr.write(`${nodes.name} failed to transfer leadership: ${String(error)}\n`);
    }
  });
  return taken;
}

function formatQuantileRow(name: string, measured: readonly number[]): string[] {
  const sorted = measured.toSorted((a, b) => a - b);
  const at = (q: number): string =>
    (sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? NaN).toFixed(1);
  return [name, String(sorted.length), at(0), at(0.5), at(0.9), at(1)];
}

exitOnSignals();
await using clusters = await startBenchClusters({ log: print });
const { gong, etcd } = clusters;
const taken = await measureFailoverTimes(etcd === undefined ? [gong] : [gong, etcd]);
const [ours, theirs] = [...taken.values()];
if (ours === undefined) throw new Error('the reference nodes were not measured');

print('heartbeat 100 ms; election timeout 1000..2000 ms, as etcd draws it from 1000 ms\n');
const rows = [['', 'n', 'min', 'median', 'p90', 'max']];
for (const [nodes, { kills: killed, transfers: handed, calm, refused }] of taken) {
  rows.push(formatQuantileRow(`${nodes.name}: without a leader after kill -9, ms`, killed));
  if (refused.length > 0) rows.push([`${nodes.name}: ${refused.length} transfers failed`]);
  if (handed.length === 0) continue;
  rows.push(formatQuantileRow(`${nodes.name}: gap in writes in a transfer, ms`, handed));
  rows.push(formatQuantileRow(`${nodes.name}: longest gap before it, ms`, calm));
}
print(formatTable(rows, { alignRight: (column) => column > 0 }).join('\n'));
const isEnough = ours.kills.length > 0 && theirs !== undefined && theirs.kills.length > 0;
const test = isEnough ? mannWhitneyGreater(ours.kills, theirs.kills) : undefined;
const isLonger = test !== undefined && test.pValue < SIGNIFICANCE_LEVEL;
if (test !== undefined) {
  print(
    `\n${isLonger ? 'MISSED' : 'met   '} ours is ${isLonger ? '' : 'not '}significantly longer: ` +
      `p = ${test.pValue.toFixed(3)} (Mann-Whitney, one-sided), longer than etcd's in ` +
      `${Math.round(100 * test.shareGreater)} % of all pairs`,
  );
}
mkdirSync(path.dirname(values.json), { recursive: true });
const byName = Object.fromEntries([...taken].map(([nodes, found]) => [nodes.name, found]));
writeFileSync(values.json, `${JSON.stringify({ milliseconds: byName, test }, null, 1)}\n`);
print(values.json);
const isWhole = [...taken.values()].every(
  (times) => times.kills.length >= kills && times.transfers.length >= transfers,
);
if (!isWhole) print('MISSED some measurements failed, or did not start within --minutes');
process.exitCode = isLonger || !isWhole ? 1 : 0;
