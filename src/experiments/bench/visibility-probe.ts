import { MODELS } from '../../../checker/index.ts';
import { visibility } from '../../../workloads/visibility.ts';
import { readHistory } from '../../analysis/histories/read.ts';
import { measureStaleness } from '../../analysis/staleness/measure.ts';
import {
  listNodesBehind,
  summarizeTimes,
  summarizeVisibility,
} from '../../analysis/staleness/visibility-summary.ts';
import {
  listUnservedNodes,
  omitRedirectingNodes,
} from '../../analysis/staleness/unserved-nodes.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { PolledShard } from '../../contracts/workload.ts';
import { readFromEveryNode } from '../../harness/interpreter/final-reads.ts';
import { createShardChooser } from '../../harness/interpreter/shard-placement.ts';
import { awaitCatchUp, CATCH_UP_WAIT_NS } from '../../harness/catch-up.ts';
import { runGeneratorOnClients } from '../../harness/interpreter/interpreter.ts';
import { createClosedLoopPacer } from '../../harness/interpreter/pace.ts';
import { assignRoundRobin } from '../../harness/interpreter/placement.ts';
import type { ClientDependencies } from '../../harness/interpreter/ports.ts';
import { LagTracker } from '../../harness/lag-tracker.ts';
import { HistoryRecorder } from '../../harness/recorder.ts';
import { renewConnections } from '../../harness/renewed-client.ts';
import { DEFAULT_RUN_TIMEOUTS } from '../../harness/run-options.ts';
import { defined } from '../../lib/assert.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { CatchUpRecord } from '../../results/catch-up.ts';
import { LineWriter } from '../../results/line-writer.ts';
import { withKeyPrefix } from '../../targets/key-prefix.ts';
import { findWorkloadMismatch } from '../../targets/workload-compatibility.ts';
import { allowsLag } from '../../plan/replicas.ts';
import { pollShards } from '../../plan/shards.ts';
import type { BenchCluster } from './load/store.ts';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { doReadsNeedLeader, type RunPlan } from '../../plan/run-plan.ts';

/** The probe shares the store and the CPUs with the load, so it is lighter than that of `gong stale`. */
const WRITES_PER_SECOND = 5;
const READS_PER_SECOND = { total: 80, perNodeMin: 20 };
const CONNECTIONS_PER_NODE = 4;

export interface VisibilityProbeOptions {
  readonly run: RunPlan;
  readonly store: BenchCluster;
  readonly clock: Clock;
  /** The path of the probe's history. */
  readonly file: string;
  /** Whether `measure` starts only when the replicas have applied the load phase, or after 30 s. */
  readonly awaitsReplicas: boolean;
  readonly signal: AbortSignal;
}

/** Whether the reads of a benchmark may lag even without a fault, so that the load can cause a lag. */
export function hasLaggingReplicas(run: RunPlan): boolean {
  // The probe lowers the throughput on a small machine, and a lone node has no replica to measure.
  const { nodes, topology, replicasBehind } = run.system;
  const hasReplicas =
    topology?.shards === undefined ? nodes > 1 : pollShards(run.system, 'replicas') !== undefined;
  return (hasReplicas || replicasBehind.length > 0) && canProbe(run) && mayLag(run);
}

export function mayLag({ system: { replicasBehind }, workloads: [{ promise }] }: RunPlan): boolean {
  return replicasBehind.length > 0 || allowsLag(promise);
}

export function canProbe({
  system: { target },
  rules,
  workloads: [{ promise, workload }],
}: RunPlan): boolean {
  return (
    rules.hasClients &&
    !isModulePath(workload.model) &&
    findWorkloadMismatch(target, promise, visibility) === undefined
  );
}

/**
 * Runs the workload `visibility` on the replicas while `measure` runs.
 *
 * @returns a function that gives the visibility of the writes, and the staleness of the reads, in an interval of the run
 */
export async function probeVisibilityDuring(
  options: VisibilityProbeOptions,
  measure: () => Promise<void>,
): Promise<(fromNs: number, toNs: number) => Pick<LoadMeasurement, 'visibility' | 'staleness'>> {
  const { run, store, clock, file, signal } = options;
  const primary = await store.findPrimary();
  const replicas = store
    .listServingNodes()
    .filter((node) => node !== primary || run.system.replicasBehind.includes(node));
  const shards =
    (mayLag(run) ? pollShards(run.system, 'replicas') : undefined) ??
    pollShards(run.system, 'primaries');
  const nodes =
    shards?.flatMap((one) => one.nodes) ?? (replicas.length === 0 ? [primary] : replicas);
  const lag = new LagTracker(visibility);
  const sink = new LineWriter(file, run.rules.linesWaitMs);
  const ended = new AbortController();
  const [backlogged, replayed] = [new Set(nodes), new AbortController()];
  const readsNs: number[] = [];
  let catchUp: CatchUpRecord;
  try {
    const recorder = new HistoryRecorder({
      clock,
      sink,
      onFinished: (one) => {
        lag.record(one, false);
        if (one.invocation.f !== 'read' || one.completion.type !== 'ok') return;
        readsNs.push(one.invokedNs);
        // The writes of the probe follow those of the load phase.
        if (one.completion.value !== null) backlogged.delete(one.node);
        if (backlogged.size === 0) replayed.abort();
      },
    });
    const ports = createPorts(options, recorder);
    const polling = pollNodes(options, { ports, primary, nodes, shards, end: ended.signal });
    // Neither task may outlive an error of the other.
    const [measured, polled] = await Promise.allSettled([
      clock
        .sleep(
          options.awaitsReplicas ? CATCH_UP_WAIT_NS : 0,
          AbortSignal.any([signal, replayed.signal]),
        )
        .then(measure)
        .finally(() => ended.abort()),
      polling,
    ]);
    if (measured.status === 'rejected') throw measured.reason;
    if (polled.status === 'rejected') throw polled.reason;
    catchUp = await awaitCatchUp({
      ...ports,
      lag,
      workload: visibility,
      nodes,
      mayLag: () => true,
      renewsConnections: run.system.target.hasCostlyClients !== true,
      waitNs: CATCH_UP_WAIT_NS,
      firstProcess: polled.value,
      signal,
    });
  } finally {
    sink.close();
  }
  const model = defined(MODELS.get(visibility.model), 'the register model is missing');
  const { columns } = await readHistory(file);
  const [unserved, readsNeedLeader] = [listUnservedNodes(columns), doReadsNeedLeader(run)];
  const observations = omitRedirectingNodes(
    measureStaleness(columns, model).observations,
    readsNeedLeader ? unserved : [],
  );
  // Without the reads of one replica, the others give no figure for the store.
  const measuredNs = readsNeedLeader || unserved.length === 0 ? readsNs : [];
  const behind = listNodesBehind(observations, {
    hasTimes: true,
    catchUp: signal.aborted ? undefined : catchUp,
  });
  return (fromNs, toNs) => {
    const isInside = (ns: number | undefined): boolean =>
      ns !== undefined && ns >= fromNs && ns <= toNs;
    const agesNs = observations.flatMap(({ staleAgesNs, staleReadsNs }) =>
      staleAgesNs.filter((_, i) => isInside(staleReadsNs[i])),
    );
    return {
      visibility: summarizeVisibility(observations, { behind, roles: undefined }, isInside),
      staleness: summarizeTimes(measuredNs.filter(isInside).map((_, i) => agesNs[i] ?? 0)),
    };
  };
}

function createPorts(
  { run, store, clock }: VisibilityProbeOptions,
  recorder: HistoryRecorder,
): ClientDependencies {
  const target = withKeyPrefix(run.system.target, 'visibility-');
  const options = { readMode: run.system.readMode, model: visibility.model, inSessions: false };
  return {
    clock,
    recorder,
    connect: (node) => target.connect(store.url(node), options),
    deadlineNs: run.rules.limits.operationNs,
    pauseAfterFailNs: DEFAULT_RUN_TIMEOUTS.pauseAfterFailNs,
  };
}

interface PolledNodes {
  readonly ports: ClientDependencies;
  readonly primary: NodeId;
  readonly nodes: readonly NodeId[];
  readonly shards: readonly PolledShard[] | undefined;
  readonly end: AbortSignal;
}

/** Returns the first unused process id. */
async function pollNodes(
  { run, signal }: VisibilityProbeOptions,
  { ports, primary, nodes, shards, end }: PolledNodes,
): Promise<number> {
  const polling = defined(visibility.polling, 'the workload does not poll');
  const concurrency = polling.countClients(nodes.length, CONNECTIONS_PER_NODE);
  const readRate = Math.max(READS_PER_SECOND.perNodeMin, READS_PER_SECOND.total / nodes.length);
  const load = {
    ...run.workloads[0].load,
    concurrency,
    settings: { readRate },
    polling: { nodes: nodes.length, writesPerSecond: WRITES_PER_SECOND, shards },
  };
  const generator = visibility.generator(load, makeRandom(run.seed));
  // The client of a polled node finds the primary of its shard, even after a failover.
  const route = (_: number, f: string) => (f === 'write' ? 'nodes' : 'own');
  const firstProcess = await runGeneratorOnClients({
    ...ports,
    ...(run.system.target.hasCostlyClients !== true && {
      connect: renewConnections(ports, polling, concurrency),
    }),
    generator,
    pace: createClosedLoopPacer(),
    nodes,
    concurrency,
    chooseNode: shards
      ? createShardChooser({ shards, route, readFrom: 'any', isPrimary: () => false })
      : (client, { f }) => (f === 'write' ? primary : assignRoundRobin(nodes)(client)),
    signal: end,
  });
  if (shards === undefined) return firstProcess;
  // The redirects show which keys a node does not hold, and the catch-up rereads only the newest key.
  const invocations = generator.finalReads();
  await readFromEveryNode({ ...ports, nodes, invocations, firstProcess, signal });
  return firstProcess + nodes.length * (invocations.length + 1);
}
