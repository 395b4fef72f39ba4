import type { HistoryEvent } from '../../../checker/index.ts';
import type { ResolvedFault } from '../../contracts/nemesis.ts';
import { readFromEveryNode } from '../../harness/interpreter/final-reads.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeConfiguration } from '../../raft/core/configuration.ts';
import { PAPER_RULES, type RaftSafetyRules } from '../../raft/core/rules.ts';
import { nodeId, type NodeId } from '../../raft/core/types.ts';
import { SimCluster } from '../cluster.ts';
import type { NonRaftPlantedBugs } from '../node.ts';
import { checkLivenessAfterLeaderKill, checkStableLeader } from '../liveness/stable-leader.ts';
import type { CoverageCounts } from '../coverage/names.ts';
import { makeCoverageObserver } from '../coverage/coverage.ts';
import { makeInvariantChecker } from '../invariants/invariants.ts';
import { logBytesMax } from '../invariants/log-bounded.ts';
import { makeLazyFsyncInvariants } from '../invariants/until-loss.ts';
import { type AvailabilityStats, makeLivenessObserver } from '../liveness/availability.ts';
import { checkLiveness, isQuorumConnected } from '../liveness/liveness.ts';
import { checkSnapshotCatchUp } from '../liveness/catch-up.ts';
import { checkLeadershipTransfer } from '../liveness/transfer.ts';
import { checkLivenessDuringReconfiguration } from '../liveness/membership.ts';
import { type SimObserver, combineObservers } from '../observer.ts';
import { Simulation } from '../simulation.ts';
import { type Violation, ViolationError } from '../violation.ts';
import { checkLivenessBetweenFaults } from './between-faults.ts';
import { startClients, clientOptionsFor } from './clients.ts';
import { healAllFaults, injectAndHealFault } from './faults.ts';
import { MemoryHistory } from './memory-history.ts';
import { scenarioNodeNames, type Scenario, type ScheduledFault } from './scenario.ts';
import { checkHistoryLinearizability, type HistoryVerdict } from './verdict.ts';

/** The invariant id reported for a non-linearizable client history. */
export const LINEARIZABILITY_INVARIANT = 'linearizability';

/** How long a cluster may take to elect its first leader, in maximum election timeouts. */
const FIRST_LEADER_WAIT_ELECTION_TIMEOUTS = 20;
/** A run with more events per simulated second is considered to be in a livelock. */
const EVENTS_PER_SIMULATED_SECOND_MAX = 200_000;

export interface RunScenarioOptions {
  readonly rules?: RaftSafetyRules;
  readonly planted?: NonRaftPlantedBugs;
  readonly observers?: readonly SimObserver[];
  /** Creates further observers that need the simulation's clock. */
  readonly observe?: (sim: Simulation) => readonly SimObserver[];
  /** Disables invariants and liveness checks, to show what the history checker finds alone. */
  readonly checksHistoryOnly?: boolean;
  /** Whether to check the history (the default). Shrinking an invariant failure skips it. */
  readonly isHistoryDecided?: boolean;
  /** The run throws if it needs more events than this. */
  readonly eventsMax?: number;
  /** Called every few thousand events to yield to the event loop. It may throw to abort the run. */
  readonly yieldToEventLoop?: (() => Promise<void>) | undefined;
  /** Called periodically with the simulated time. */
  readonly onProgress?: (simulatedNs: number) => void;
}

/** A scheduled fault that was injected, with its resolved victims. */
export interface InjectedFault {
  readonly fault: ScheduledFault;
  readonly resolved: ResolvedFault;
}

export interface ScenarioResult {
  /** The first violation of an invariant, a liveness bound or linearizability. */
  readonly violation: Violation | undefined;
  readonly history: readonly HistoryEvent[];
  /** Undefined if a violation ended the run early or the history was not checked. */
  readonly verdict: HistoryVerdict | undefined;
  readonly simulatedNs: number;
  /** The number of simulation events, not of history events. */
  readonly events: number;
  readonly coverage: CoverageCounts;
  readonly liveness: AvailabilityStats;
  /** The injected nemesis faults, in injection order. */
  readonly injected: readonly InjectedFault[];
  /** The start time of the clients. The times of faults and operations are relative to it. */
  readonly clientsBeganNs: number;
}

/**
 * Runs a scenario to its end or to the first violation. Both the run and the history check are
 * bounded by work, so the result never depends on a real clock.
 *
 * @throws any error other than a violation, which indicates a bug in the simulator
 */
export async function runScenario(
  scenario: Scenario,
  options: RunScenarioOptions = {},
): Promise<ScenarioResult> {
  const sim = new Simulation(scenario.seed);
  const nodes = scenarioNodeNames(scenario).map(nodeId);
  const initial = makeConfiguration(nodes.slice(0, scenario.nodes));
  const coverage = makeCoverageObserver({ nodes });
  const liveness = makeLivenessObserver({
    sim,
    nodes,
    electionTimeoutNsMin: scenario.profile.node.electionTimeout.minNs,
    isQuorumConnected: () => isQuorumConnected(cluster),
  });
  const { fsync, snapshots } = scenario.profile.node;
  const watched = { sim, nodes, initial, logBytesMax: logBytesMax(snapshots) };
  const lazy = fsync === undefined ? undefined : makeLazyFsyncInvariants(watched);
  const hasLost = (): boolean => lazy?.hasLost === true;
  const observers = [
    ...(options.checksHistoryOnly === true ? [] : [lazy ?? makeInvariantChecker(watched)]),
    coverage,
    liveness,
    ...(options.observers ?? []),
    ...(options.observe?.(sim) ?? []),
    ...makeProgressObservers(sim, options.onProgress),
  ];
  const cluster: SimCluster = new SimCluster(sim, {
    size: scenario.nodes,
    spares: scenario.spares,
    profile: scenario.profile,
    rules: options.rules ?? PAPER_RULES,
    planted: options.planted,
    observers,
  });
  const context: ScenarioRunState = {
    sim,
    cluster,
    observer: combineObservers(observers),
    isLivenessRequired: () => options.checksHistoryOnly !== true && !hasLost(),
    history: new MemoryHistory(sim),
    injected: [],
    clientsBeganNs: 0,
  };
  const seconds = Math.ceil(scenario.durationNs / SECOND) + 60;
  const eventsMax = Math.min(
    options.eventsMax ?? Infinity,
    seconds * EVENTS_PER_SIMULATED_SECOND_MAX,
  );
  let broken: Violation | undefined;
  try {
    const { yieldToEventLoop } = options;
    await sim.runUntilSettled(runClientsAndFaults(scenario, context), {
      eventsMax,
      yieldToEventLoop,
    });
  } catch (error) {
    if (!(error instanceof ViolationError)) throw error;
    broken = error.violation;
  }
  const { history, injected, clientsBeganNs } = context;
  const isDecided = broken === undefined && options.isHistoryDecided !== false && !hasLost();
  const verdict = isDecided
    ? checkHistoryLinearizability(scenario.load.workload, history.events)
    : undefined;
  return {
    violation: broken ?? linearizabilityViolation(verdict, sim.now()),
    history: history.events,
    verdict,
    simulatedNs: sim.now(),
    events: sim.eventCount,
    coverage: coverage.counts(),
    liveness: liveness.livenessStats(),
    injected,
    clientsBeganNs,
  };
}

function linearizabilityViolation(
  verdict: HistoryVerdict | undefined,
  atNs: number,
): Violation | undefined {
  if (verdict?.illegal === undefined) return undefined;
  const { key, sentence } = verdict.illegal;
  return {
    invariant: LINEARIZABILITY_INVARIANT,
    section: 'Herlihy & Wing 1990',
    sentence: `the history of key ${key} is not linearizable: ${sentence}`,
    atNs,
    nodes: [],
  };
}

/** Reports progress once per simulated second, without scheduling any event. */
function makeProgressObservers(
  sim: Simulation,
  listener: RunScenarioOptions['onProgress'],
): readonly SimObserver[] {
  if (listener === undefined) return [];
  let nextNs = SECOND;
  const onRaftStep = (): void => {
    if (sim.now() < nextNs) return;
    nextNs = sim.now() + SECOND;
    listener(sim.now());
  };
  return [{ onRaftStep }];
}

interface ScenarioRunState {
  readonly sim: Simulation;
  readonly cluster: SimCluster;
  readonly observer: Required<SimObserver>;
  readonly history: MemoryHistory;
  readonly injected: InjectedFault[];
  /** Liveness is waived once a disk has lost writes, as `raft.fsync` may allow. */
  readonly isLivenessRequired: () => boolean;
  clientsBeganNs: number;
}

async function runClientsAndFaults(scenario: Scenario, context: ScenarioRunState): Promise<void> {
  const { sim, cluster, observer, history, injected, isLivenessRequired } = context;
  const { load, profile, durationNs } = scenario;
  cluster.startAllNodes();
  const limitNs = FIRST_LEADER_WAIT_ELECTION_TIMEOUTS * profile.node.electionTimeout.maxNs;
  while (cluster.leader === undefined && sim.now() < limitNs) await sim.sleep(50 * MILLISECOND);
  context.clientsBeganNs = sim.now();
  const kind = clientOptionsFor(load);
  const ports = {
    clock: sim,
    recorder: history,
    connect: (node: NodeId) => cluster.connect(node, undefined, kind),
    deadlineNs: load.deadlineNs,
    pauseAfterFailNs: 20 * MILLISECOND,
  };
  const ended = new AbortController();
  const clients = startClients(load, { sim, cluster, ports, ended: ended.signal });
  const faulting = Promise.all(
    scenario.faults.map((fault) =>
      injectAndHealFault(sim, cluster, fault, {
        ended: ended.signal,
        observer,
        onInjected: (one, resolved) => injected.push({ fault: one, resolved }),
      }),
    ),
  );
  const when = { ended: ended.signal, isRequired: isLivenessRequired };
  const proving = isLivenessRequired()
    ? checkLivenessBetweenFaults(sim, cluster, scenario, when)
    : undefined;
  const ending = sim.sleep(durationNs).then(() => ended.abort());
  // Await all together, so that an early error fails the run immediately.
  const [firstProcess] = await Promise.all([clients.working, faulting, proving, ending]);
  await healAllFaults(cluster);
  const calmNs = Math.max(SECOND, 5 * profile.node.electionTimeout.maxNs);
  if (isLivenessRequired()) {
    await checkLiveness(sim, cluster);
    // Let a pending request, such as a leadership transfer, finish.
    await sim.sleep(profile.node.electionTimeout.maxNs);
    await checkStableLeader(sim, cluster, calmNs);
    await checkLivenessAfterLeaderKill(sim, cluster);
    await checkSnapshotCatchUp(sim, cluster);
    if (scenario.spares !== undefined) {
      await checkLiveness(sim, cluster);
      await checkLivenessDuringReconfiguration(sim, cluster);
      await checkLiveness(sim, cluster);
      await checkLeadershipTransfer(sim, cluster);
    }
  }
  await sim.sleep(calmNs);
  await readFromEveryNode({
    ...ports,
    nodes: cluster.nodes,
    invocations: clients.finalReads(),
    firstProcess,
    signal: new AbortController().signal,
  });
}
