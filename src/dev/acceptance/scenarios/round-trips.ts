import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { measureLeadership } from '../../../experiments/compare/elections.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { RunJson } from '../../../report/json.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import { createTempDirectory, gong, readJsonLines } from '../gong.ts';
import { Inconclusive } from '../inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { median } from '../../benchmarks/checker/measure.ts';

const CLUSTER_FLAGS =
  '--target etcd --nodes 3 --rtt docs/examples/regions.json --operation-timeout 5s';
/** The round trip from each node of that file to its nearest peer. */
const NEAREST_PEER_MS: Readonly<Record<string, number>> = { n1: 80, n2: 80, n3: 120 };

interface Write {
  readonly node: string;
  readonly startNs: number;
  readonly endNs: number;
}

export const roundTrips: Scenario = {
  name: 'round-trips',
  promise:
    "with three regions, an etcd write takes the leader's round trip to its nearest peer, also after faults; a sweep shows the trade-off of election timeouts",
  needs: ['etcd'],
  async run(context) {
    await using directory = await createTempDirectory();
    await checkWriteLatency(context, directory.path);
    if (!context.isShort) await checkElectionTradeOff(context, directory.path);
  },
};

async function runWithFaults<Result>(
  command: string,
  faults: readonly object[],
  directory: string,
  id: string,
): Promise<Result> {
  const schedule = path.join(directory, 'schedule.json');
  await writeFile(schedule, JSON.stringify({ schema: 1, faults }));
  const args = [...`${command} ${CLUSTER_FLAGS} --json`.split(' '), '--schedule', schedule];
  const { stdout } = await gong([...args, '--results-dir', directory], { id, exit: 0 });
  return JSON.parse(stdout);
}

/** The short form checks only the lower bound, which a busy machine cannot break. */
async function checkWriteLatency(
  { isShort, id, log }: ScenarioContext,
  directory: string,
): Promise<void> {
  const planned = [
    { kind: 'slow', shape: 'all', at: '5s', duration: '2s', delay: '200ms' },
    ...(isShort ? [] : [{ kind: 'partition', shape: 'leader-minority', at: '9s', duration: '4s' }]),
  ];
  const command = `run --concurrency 12 --duration ${isShort ? 12 : 25}s`;
  const run = await runWithFaults<RunJson>(command, planned, directory, id);
  const faults = run.faults.filter((one) => one.outcome === 'injected');
  const writes = readWrites(run.directory);
  const fastestNs = Math.min(...writes.map(({ startNs, endNs }) => endNs - startNs));
  log(`the fastest of ${writes.length} writes took ${formatDuration(fastestNs)}`);
  must(writes.length > 0 && fastestNs >= 80 * MILLISECOND, 'a write beat the shortest round trip');
  if (isShort) return;
  const leaders = readClusterEvents(run.directory)
    .filter((one) => one.type === 'status')
    .filter(({ role }) => role === 'leader');
  for (const [phase, fromNs, toNs] of [
    ['before the faults', 0, faults[0]?.startedNs ?? 0],
    ['after the heal', (faults.at(-1)?.healedNs ?? Infinity) + 2 * SECOND, Infinity],
  ] as const) {
    const leader = leaders.findLast(({ time }) => time < toNs)?.node ?? '';
    const own = writes.filter(
      (one) => one.node === leader && one.startNs > fromNs && one.endNs < toNs,
    );
    const medianMs = median(own.map(({ startNs, endNs }) => endNs - startNs)) / MILLISECOND;
    const expectedMs = NEAREST_PEER_MS[leader] ?? NaN;
    log(
      `${phase}: median ${medianMs.toFixed(1)} ms of ${own.length} writes at ${leader}, round trip ${expectedMs} ms`,
    );
    const toleranceMs = 0.2 * expectedMs + 5;
    must(medianMs >= expectedMs - toleranceMs, `the latency is too low ${phase}`);
    if (medianMs > expectedMs + toleranceMs)
      throw new Inconclusive(`the latency is too high ${phase}`);
  }
}

function readClusterEvents(directory: string): readonly ClusterEvent[] {
  return readJsonLines(path.join(directory, 'cluster.jsonl')) as readonly ClusterEvent[];
}

function readWrites(directory: string): readonly Write[] {
  type Event = { type: string; f: string; process: number; node: string; time: number };
  const invoked = new Map<number, number>();
  const events = readJsonLines(path.join(directory, 'history.jsonl')) as readonly Event[];
  return events.flatMap(({ type, f, process, node, time }) => {
    if (type === 'invoke') invoked.set(process, time);
    return type === 'ok' && f === 'write'
      ? { node, startNs: invoked.get(process) ?? NaN, endNs: time }
      : [];
  });
}

/** A constant delay leaves no gaps between heartbeats, so the schedule adds latency spikes. */
async function checkElectionTradeOff(
  { id, log }: ScenarioContext,
  directory: string,
): Promise<void> {
  const planned = [
    ...['2s', '8s'].map((at) => ({
      kind: 'slow',
      shape: 'all',
      at,
      duration: '2s',
      delay: '900ms',
    })),
    { kind: 'kill', shape: 'leader', at: '14s', duration: '6s' },
  ];
  const { runs } = await runWithFaults<{
    runs: { combination: string; directory: string }[];
  }>(
    'sweep --set etcd.electionTimeout=500ms,2500ms --repeat 3 --duration 24s --rate 20/s --concurrency 60',
    planned,
    directory,
    id,
  );
  const measure = (timeout: string) => {
    const own = runs
      .filter(({ combination }) => combination.endsWith(`=${timeout}`))
      .map((run) => measureLeadership(readClusterEvents(run.directory)));
    const failoverNs = median(own.map((one) => one.leaderlessNs ?? NaN));
    const elections = median(own.map((one) => one.needlessElections ?? NaN));
    log(
      `timeout ${timeout}: failover ${formatDuration(failoverNs)}, ${elections} needless elections (medians of ${own.length} runs)`,
    );
    return { failoverNs, elections };
  };
  const [short, long] = [measure('500ms'), measure('2500ms')];
  must(short.failoverNs < long.failoverNs, 'the short timeout did not fail over sooner');
  must(short.elections > long.elections, 'the short timeout did not cause more elections');
}
