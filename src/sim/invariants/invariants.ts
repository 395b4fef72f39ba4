import { defined } from '../../lib/assert.ts';
import type {
  HardState,
  RaftCoreInput,
  LogCompactionOrReset,
  NodeId,
  Ready,
  Configuration,
} from '../../raft/core/types.ts';
import type { Incarnation, SimObserver } from '../observer.ts';
import {
  makeMajorityDurabilityCheck,
  checkAcknowledgementOnDisk,
} from './acknowledged-on-majority.ts';
import { allVoters, isSameSet, makeConfiguration } from '../../raft/core/configuration.ts';
import {
  checkElectedByQuorum,
  checkOneChangeAtATime,
  checkRemovedLeaderStepsDown,
  makeConfirmedChangeCheck,
} from './configuration-changes.ts';
import {
  CommittedEntries,
  checkAppliedEntry,
  checkCommittedEntries,
} from './state-machine-safety.ts';
import {
  makeElectionSafetyCheck,
  checkLeaderAppendOnly,
  makeExclusiveLeaseCheck,
} from './leadership.ts';
import { INITIAL_HARD_STATE } from './disk-view.ts';
import { AllAppendedEntriesIndex } from './entry-tree.ts';
import { makeLeaderCompletenessCheck } from './leader-completeness.ts';
import { checkLogSizeLimit } from './log-bounded.ts';
import { checkLogMatching, checkRestoredLogMatching } from './log-matching.ts';
import { checkRecovery, DiskFaultTracker } from './recovery.ts';
import { NodeStateMirror } from './node-view.ts';
import { makeReadQuorumCheck } from './read-confirmed.ts';
import { makeReadFreshnessCheck } from './reads.ts';
import { makeViolationReporter, type SimClockAndAbort, type ViolationCallback } from './report.ts';
import { makeStateMachineInvariants } from './state-machine.ts';
import { makeSnapshotSafetyCheck } from './snapshots.ts';
import {
  checkHardStateWrites,
  checkOwnVoteOnDisk,
  checkVoteForUpToDateLog,
  checkVoteOnDisk,
} from './votes.ts';

export interface InvariantOptions {
  readonly sim: SimClockAndAbort;
  /** All nodes, including stopped nodes and non-members. */
  readonly nodes: readonly NodeId[];
  /** The initial configuration. Defaults to all nodes. */
  readonly initial?: Configuration | undefined;
  /** The limit on a node's in-memory log. By default there is none. */
  readonly logBytesMax?: number;
}

/**
 * Creates an observer that checks all `INVARIANTS` after every event and ends the run at the first
 * violation. The checks are incremental and never scan entire logs.
 */
export function makeInvariantChecker(options: InvariantOptions): SimObserver {
  const { initial = makeConfiguration(options.nodes), logBytesMax = Infinity } = options;
  const report = makeViolationReporter(options.sim);
  const views = options.nodes.map((node) => new NodeStateMirror(node, initial));
  const byNode = new Map(views.map((view) => [view.node, view]));
  const of = (node: NodeId): NodeStateMirror =>
    defined(byNode.get(node), 'an event names a node that is not in the cluster');
  const tree = new AllAppendedEntriesIndex();
  const committed = new CommittedEntries();
  const elections = makeElectionSafetyCheck(report);
  const completeness = makeLeaderCompletenessCheck(report, tree, views);
  const majorities = makeMajorityDurabilityCheck(report, views, committed, initial);
  const reads = makeReadFreshnessCheck(report);
  const rounds = makeReadQuorumCheck(report, views);
  const machines = makeStateMachineInvariants(report);
  const snapshots = makeSnapshotSafetyCheck(report, committed, initial);
  const leases = makeExclusiveLeaseCheck(report);
  const changes = makeConfirmedChangeCheck(report, committed);
  const lastHard = new Map<NodeId, HardState>();
  const diskFaults = new DiskFaultTracker();

  const received = (view: NodeStateMirror, inputs: readonly RaftCoreInput[]): void => {
    for (const input of inputs) {
      if (input.type !== 'message') continue;
      const { message } = input;
      const from = byNode.get(input.from);
      if (message.type === 'append-response')
        checkAcknowledgementOnDisk(report, view, from, message);
      else if (message.type === 'request-vote') checkOwnVoteOnDisk(report, from, message);
      else if (message.type === 'vote-response' && view.role === 'candidate') {
        checkVoteOnDisk(report, view.node, from, message);
      }
    }
  };
  const isSoleVoter = ({ node, disk }: NodeStateMirror): boolean =>
    isSameSet(allVoters(disk.log.configuration), [node]);
  const onRaftStep = (
    { node }: Incarnation,
    inputs: readonly RaftCoreInput[],
    ready: Ready,
  ): void => {
    const view = of(node);
    received(view, inputs);
    rounds.onStepInputs(view, inputs);
    checkLeaderAppendOnly(report, view, ready);
    checkOneChangeAtATime(report, view, ready);
    checkRemovedLeaderStepsDown(report, view, ready);
    const { lastPosition: last, configuration } = view.log;
    if (ready.logChange !== undefined) applyLogChange(view, ready.logChange);
    if (ready.entries.length > 0) checkLogMatching(report, tree, view, ready.entries);
    checkLogSizeLimit(report, view, logBytesMax);
    view.disk.trackUnwrittenWalRecords(ready);
    if (ready.installed !== undefined) {
      snapshots.onSnapshotInstalled(view, ready.installed, ready.logChange?.configuration);
      view.commitIndex = ready.installed.index;
      view.applied = ready.installed.index;
    }
    checkVoteForUpToDateLog(report, last, view, inputs, ready);
    const isElected =
      ready.role === 'leader' && (view.role !== 'leader' || view.term !== ready.term);
    if (ready.term !== view.term) {
      checkTermMonotonic(report, view, ready);
      view.term = ready.term;
    }
    view.role = ready.role;
    if (isElected) {
      elections.onLeaderElected(view);
      completeness.onLeaderElected(view);
      checkElectedByQuorum(report, view, views);
      reads.onLeaderElected(view);
      leases.onLeaderElected(view);
    }
    rounds.onStepOutput(view, ready);
    leases.onRaftStep(view, ready);
    if (ready.commitIndex === view.commitIndex) return;
    checkCommitMonotonic(report, view, ready);
    const from = view.commitIndex;
    view.commitIndex = ready.commitIndex;
    checkCommittedEntries(report, committed, view, from);
    if (ready.role !== 'leader') return;
    completeness.onLeaderCommit(view);
    majorities.onLeaderCommit(view, configuration);
  };

  return {
    onNodeStarted(incarnation, restored) {
      const view = of(incarnation.node);
      diskFaults.checkStartOnOwnDirectory(report, incarnation.node);
      checkRecovery(report, view, restored);
      if (isSoleVoter(view)) {
        // A sole voter leads before its term is durable, so a crash may erase that term everywhere.
        tree.forgetEntriesAfterTerm(view.node, restored.hardState.term);
        elections.forgetUnsyncedTerms(view.node, restored.hardState.term);
      }
      checkRestoredLogMatching(report, tree, view, restored);
      lastHard.set(incarnation.node, restored.hardState);
      view.onNodeStarted(incarnation, restored);
    },
    onNodeStopped(incarnation, stop) {
      of(incarnation.node).disk.isCacheLost = stop.type === 'power-failure';
      reads.onNodeStopped(incarnation.node);
      rounds.onNodeStopped(incarnation.node);
      machines.onNodeStopped(incarnation.node);
      changes.onNodeStopped(incarnation.node);
      diskFaults.checkNodeStopIsJustified(report, incarnation, stop);
    },
    onRaftStep,
    onWalWritten({ node }, file, end, records) {
      snapshots.onWalWritten(of(node), records);
      of(node).disk.onWalWritten(file, end, records);
      const last = lastHard.get(node) ?? INITIAL_HARD_STATE;
      lastHard.set(node, checkHardStateWrites(report, node, last, records));
    },
    onFileSynced(node, file, bytes) {
      const view = of(node);
      snapshots.onFileSynced(view, file, bytes, options.sim.now());
      const replaced = view.disk.onFileSynced(file, bytes);
      if (replaced < Infinity) majorities.onDurableLogReplaced(view, replaced);
      if (view.dropLostDisksIfCaughtUp()) majorities.onErasedNodeRejoined(view);
    },
    onEntryApplied({ node }, entry, applied) {
      checkAppliedEntry(report, committed, of(node), entry);
      if (applied !== undefined) machines.onEntryApplied(node, entry, applied);
    },
    onSnapshotEvent({ node }, event) {
      snapshots.onSnapshotEvent(of(node), event, diskFaults.damaged);
    },
    onClientRequest({ node }, request, what) {
      reads.onClientRequest(node, request, what);
      machines.onClientRequest(node, request, what);
    },
    onClientResponse({ node }, request, answer) {
      const index = reads.onClientResponse(node, request, answer);
      if (index > 0) majorities.onClientAcknowledged(node, index);
      machines.onClientResponse(node, request, answer);
    },
    onMembershipRequest: ({ node }, request, change) =>
      changes.onChangeRequest(node, request, change),
    onMembershipResponse: ({ node }, request, answer) =>
      changes.onChangeResponse(node, request, answer),
    onEnvironmentEvent(what) {
      const { kind, node } = what;
      diskFaults.onEnvironmentEvent(what);
      if (node === undefined) return;
      if (kind === 'directory-lost') {
        of(node).onDirectoryLost();
        lastHard.delete(node);
      }
      if (kind === 'power-failure-while-down') of(node).disk.isCacheLost = true;
    },
  };
}

function applyLogChange(
  { log }: NodeStateMirror,
  { type, base, configuration }: LogCompactionOrReset,
): void {
  if (type === 'replaced') log.reset(base, [], configuration);
  else log.compactUpTo(base);
}

/** Checks that the commit index never decreases within an incarnation (Raft, Figure 2). */
function checkCommitMonotonic(
  report: ViolationCallback,
  view: NodeStateMirror,
  ready: Ready,
): void {
  if (ready.commitIndex >= view.commitIndex) return;
  const explanation =
    `${view.node} lowered its commit index from ${view.commitIndex} to ${ready.commitIndex} ` +
    `in term ${ready.term}`;
  report('commit-never-back', [view.node], explanation);
}

/** Checks that the term never decreases, starting from the recovered term (Raft §5.1, Figure 2). */
function checkTermMonotonic(report: ViolationCallback, view: NodeStateMirror, ready: Ready): void {
  if (ready.term >= view.term) return;
  const explanation = `${view.node} went back from term ${view.term} to term ${ready.term}`;
  report('disk-term-never-back', [view.node], explanation);
}
