import { defined } from '../../lib/assert.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { NodeId, Entry } from '../../raft/core/types.ts';
import {
  COVERAGE_NAMES,
  type CoverageName,
  NODES_MIN_BY_COUNTER,
  type CoverageCounts,
} from './names.ts';
import type { NodeCoverageState } from './node-state.ts';
import { countStepEvents, type ClusterCoverageState } from './steps.ts';
import {
  countSnapshotEvent,
  countSnapshotEventsInStep,
  countInterruptedSnapshots,
  type SnapshotProgress,
} from './snapshots.ts';
import { TIMEOUT_MESSAGE } from '../../raft/driver/pending.ts';
import type { Incarnation, SimObserver, StopReason } from '../observer.ts';
import type { ApplyOutcome } from '../../raft/kv/state-machine.ts';
import { decodeTimestampedCommand } from '../../raft/kv/stamped-command.ts';

export interface CoverageObserver extends SimObserver {
  /** Returns a copy of the current counts. */
  counts(): CoverageCounts;
}

export function zeroCounts(): CoverageCounts {
  return Object.fromEntries(COVERAGE_NAMES.map((name) => [name, 0])) as CoverageCounts;
}

/** Adds the counts of one run to `sum`. */
export function addCounts(sum: CoverageCounts, counts: CoverageCounts): void {
  for (const name of COVERAGE_NAMES) sum[name] += counts[name];
}

/**
 * Returns the counters that are zero although a large search should reach them.
 *
 * @param nodes - the fixed cluster size, if any; counters that need more nodes are omitted
 */
export function findUnreachedCounters(
  counts: CoverageCounts,
  nodes: number = Infinity,
): readonly CoverageName[] {
  return COVERAGE_NAMES.filter((name) => counts[name] === 0 && nodes >= NODES_MIN_BY_COUNTER[name]);
}

interface IncarnationCoverageState extends NodeCoverageState {
  /** The segment that the node last wrote to. */
  file: string | undefined;
  /** Whether the node has finished recovery. */
  isServing: boolean;
  /** The pending requests by id. The value is true if the request was forwarded to the leader. */
  requests: Map<number, boolean>;
  /** The pending requests that repeat a session's sequence number. */
  readonly retries: Set<number>;
  readonly snapshots: SnapshotProgress;
}

/** Creates an observer that counts the environment events and Raft situations of a run. */
export function makeCoverageObserver(options: {
  readonly nodes: readonly NodeId[];
}): CoverageObserver {
  const counts = zeroCounts();
  const incarnations = new Map(
    options.nodes.map((node): [NodeId, IncarnationCoverageState] => [
      node,
      newTrackedIncarnation(node),
    ]),
  );
  const cluster: ClusterCoverageState = {
    nodes: [...incarnations.values()],
    committed: 0,
    candidacies: new Map(),
  };
  let lastApplied = 0;
  /** The session writes that were submitted so far, as `session/sequence`. */
  const sessionWrites = new Set<string>();
  const of = (node: NodeId): IncarnationCoverageState =>
    defined(incarnations.get(node), 'an event names a node that is not in the cluster');
  return {
    counts: () => ({ ...counts }),
    onSnapshotEvent({ node }, event) {
      countSnapshotEvent(counts, of(node).snapshots, event);
    },
    onNodeStarted({ node, number }, { hardState, base, configuration, entries }, tornBytes) {
      const seen = of(node);
      seen.isServing = true;
      seen.role = 'follower';
      seen.term = hardState.term;
      seen.leader = undefined;
      seen.transferee = undefined;
      seen.transferTerm = 0;
      seen.votedFor = hardState.votedFor;
      seen.terms = [];
      seen.terms[base.index] = base.term;
      seen.configuration = configuration ?? NO_CONFIGURATION;
      seen.configurationIndex = base.index;
      for (const entry of entries) {
        seen.terms[entry.index] = entry.term;
        if (entry.kind !== 'configuration') continue;
        seen.configuration = decodeConfiguration(entry.data);
        seen.configurationIndex = entry.index;
      }
      if (number > 1) counts.restarted += 1;
      if (tornBytes > 0) counts['torn-tail-cut'] += 1;
      seen.unanswered.clear();
      seen.proposals.clear();
      seen.file = undefined;
    },
    onNodeStopped(incarnation, stop) {
      const seen = of(incarnation.node);
      countNodeStop(counts, seen, stop);
      countInterruptedSnapshots(counts, seen.snapshots);
      seen.isServing = false;
      counts['request-lost-with-node'] += seen.requests.size;
      seen.requests.clear();
      seen.retries.clear();
    },
    onRaftStep({ node }, inputs, ready) {
      const seen = of(node);
      countSnapshotEventsInStep(counts, seen.snapshots, inputs, ready);
      countStepEvents(counts, cluster, seen, inputs, ready);
    },
    onWalWritten({ node }, file, _end, records) {
      const seen = of(node);
      if (records.length > 1) counts['group-commit'] += 1;
      if (seen.file !== undefined && seen.file !== file) counts['segment-rotated'] += 1;
      seen.file = file;
    },
    onEntryApplied({ node }: Incarnation, entry, applied) {
      const { index, term } = entry;
      if (applied !== undefined && index > lastApplied) {
        lastApplied = index;
        countAppliedEntry(counts, entry, applied);
      }
      const { proposals } = of(node);
      if (proposals.size === 0) return;
      const proposed = proposals.get(index);
      if (proposed === undefined) return;
      proposals.delete(index);
      if (proposed !== term) counts['proposal-replaced'] += 1;
    },
    onClientRequest({ node }, request, what) {
      const { leader, requests, retries } = of(node);
      const isStale = what.type === 'read' && what.consistency === 'stale';
      const isForwarded = what.type !== 'read' && leader !== undefined && leader !== node;
      if (isForwarded) counts['request-forwarded'] += 1;
      if (!isStale && leader === undefined) counts['request-without-leader'] += 1;
      requests.set(request, isForwarded);
      if (what.type !== 'command' || what.session === undefined) return;
      const write = `${what.session.id}/${what.session.sequence}`;
      if (sessionWrites.has(write)) retries.add(request);
      else sessionWrites.add(write);
    },
    onClientResponse({ node }, request, answer) {
      const { requests, retries } = of(node);
      const isForwarded = requests.get(request) === true;
      requests.delete(request);
      if (retries.delete(request) && answer.type === 'ok') counts['session-retry-answered'] += 1;
      if (answer.type !== 'ok' && answer.error === TIMEOUT_MESSAGE) {
        counts[isForwarded ? 'forwarded-answer-lost' : 'request-timed-out'] += 1;
      }
    },
    onMembershipResponse(_, __, { type }) {
      if (type === 'ok') counts['change-confirmed'] += 1;
      if (type === 'unknown') counts['change-left-unknown'] += 1;
    },
    onEnvironmentEvent({ kind, call }) {
      counts[kind] += 1;
      if (call !== undefined) counts[`crashed-at-${call}`] += 1;
    },
  };
}

function newTrackedIncarnation(node: NodeId): IncarnationCoverageState {
  return {
    node,
    role: 'follower',
    term: 0,
    leader: undefined,
    votedFor: undefined,
    terms: [0],
    unanswered: new Map(),
    round: -1,
    waitingReads: 0,
    transferee: undefined,
    transferTerm: 0,
    proposals: new Map(),
    configuration: NO_CONFIGURATION,
    configurationIndex: 0,
    file: undefined,
    isServing: false,
    requests: new Map(),
    retries: new Set(),
    snapshots: { isTaking: false, receiving: 'nothing', installing: Infinity },
  };
}

function countNodeStop(
  counts: CoverageCounts,
  { isServing }: IncarnationCoverageState,
  stop: StopReason,
): void {
  if (!isServing) counts['crashed-in-recovery'] += 1;
  if (stop.type === 'failed') counts[isServing ? 'stopped-by-disk' : 'start-failed'] += 1;
  else counts[stop.type === 'refused' ? 'start-refused' : stop.type] += 1;
}

/** Counts the effects of an entry that is applied for the first time in the cluster. */
function countAppliedEntry(
  counts: CoverageCounts,
  { data }: Entry,
  { result, isRepeated, expired }: ApplyOutcome,
): void {
  counts['session-expired'] += expired.sessions;
  counts['lock-expired'] += expired.locks;
  if (isRepeated) {
    counts['duplicate-entry-applied-once'] += 1;
    return;
  }
  if (result.type === 'refused') {
    if (result.reason === 'session') counts['session-refused'] += 1;
    return;
  }
  const { type } = decodeTimestampedCommand(data).command;
  if (type === 'cas' && !result.applied) counts['cas-not-applied'] += 1;
  if (type === 'open-session') counts['session-opened'] += 1;
  if (type === 'acquire') counts[result.applied ? 'lock-granted' : 'lock-refused'] += 1;
  if (type === 'txn') counts[result.applied ? 'txn-succeeded' : 'txn-failed-branch'] += 1;
}
