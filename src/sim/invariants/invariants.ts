import { defined } from '../../lib/assert.ts';
import type { HardState, Input, LogChange, NodeId, Ready } from '../../raft/core/types.ts';
import type { Incarnation, SimObserver } from '../observer.ts';
import {
  makeAcknowledgedOnMajority,
  checkAcknowledgementOnDisk,
} from './acknowledged-on-majority.ts';
import {
  allVoters,
  type Configuration,
  isSameSet,
  makeConfiguration,
} from '../../raft/core/configuration.ts';
import {
  checkElectedByQuorum,
  checkOneChangeAtATime,
  checkRemovedLeaderStepsDown,
  makeConfirmedChanges,
} from './configuration-changes.ts';
import { CommittedEntries, checkApply, checkCommit } from './state-machine-safety.ts';
import { makeElectionSafety, checkLeaderAppendOnly, makeLeaseExclusive } from './leadership.ts';
import { INITIAL_HARD_STATE } from './disk-view.ts';
import { AppendedEntryIndex } from './entry-tree.ts';
import { makeLeaderCompleteness } from './leader-completeness.ts';
import { checkLogBounded } from './log-bounded.ts';
import { checkLogMatching, checkRestoredLogMatching } from './log-matching.ts';
import { checkRecovery, DiskFaultTracker } from './recovery.ts';
import { NodeView } from './node-view.ts';
import { makeReadConfirmed } from './read-confirmed.ts';
import { makeReadReflectsAcknowledged } from './reads.ts';
import {
  makeViolationReporter,
  type InvariantDependencies,
  type ReportViolation,
} from './report.ts';
import { makeStateMachineInvariants } from './state-machine.ts';
import { makeSnapshotSafety } from './snapshots.ts';
import {
  checkHardState,
  checkOwnVoteOnDisk,
  checkVoteForUpToDateLog,
  checkVoteOnDisk,
} from './votes.ts';

export interface InvariantOptions {
  readonly sim: InvariantDependencies;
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
export function makeInvariants(options: InvariantOptions): SimObserver {
  const { initial = makeConfiguration(options.nodes), logBytesMax = Infinity } = options;
  const report = makeViolationReporter(options.sim);
  const views = options.nodes.map((node) => new NodeView(node, initial));
  const byNode = new Map(views.map((view) => [view.node, view]));
  const of = (node: NodeId): NodeView => defined(byNode.get(node), 'the node is in the cluster');
  const tree = new AppendedEntryIndex();
  const committed = new CommittedEntries();
  const elections = makeElectionSafety(report);
  const completeness = makeLeaderCompleteness(report, tree, views);
  const majorities = makeAcknowledgedOnMajority(report, views, committed, initial);
  const reads = makeReadReflectsAcknowledged(report);
  const rounds = makeReadConfirmed(report, views);
  const machines = makeStateMachineInvariants(report);
  const snapshots = makeSnapshotSafety(report, committed, initial);
  const leases = makeLeaseExclusive(report);
  const changes = makeConfirmedChanges(report, committed);
  const lastHard = new Map<NodeId, HardState>();
  const diskFaults = new DiskFaultTracker();

  const received = (view: NodeView, inputs: readonly Input[]): void => {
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
  const isSoleVoter = ({ node, disk }: NodeView): boolean =>
    isSameSet(allVoters(disk.log.configuration), [node]);
  const stepped = ({ node }: Incarnation, inputs: readonly Input[], ready: Ready): void => {
    const view = of(node);
    received(view, inputs);
    rounds.received(view, inputs);
    checkLeaderAppendOnly(report, view, ready);
    checkOneChangeAtATime(report, view, ready);
    checkRemovedLeaderStepsDown(report, view, ready);
    const { last, configuration } = view.log;
    if (ready.logChange !== undefined) applyLogChange(view, ready.logChange);
    if (ready.entries.length > 0) checkLogMatching(report, tree, view, ready.entries);
    checkLogBounded(report, view, logBytesMax);
    view.disk.addPending(ready);
    if (ready.installed !== undefined) {
      snapshots.installed(view, ready.installed, ready.logChange?.configuration);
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
      elections.elected(view);
      completeness.elected(view);
      checkElectedByQuorum(report, view, views);
      reads.elected(view);
      leases.elected(view);
    }
    rounds.stepped(view, ready);
    leases.stepped(view, ready);
    if (ready.commitIndex === view.commitIndex) return;
    checkCommitMonotonic(report, view, ready);
    const from = view.commitIndex;
    view.commitIndex = ready.commitIndex;
    checkCommit(report, committed, view, from);
    if (ready.role !== 'leader') return;
    completeness.committed(view);
    majorities.committed(view, configuration);
  };

  return {
    started(incarnation, restored) {
      const view = of(incarnation.node);
      diskFaults.checkStartOnOwnDirectory(report, incarnation.node);
      checkRecovery(report, view, restored);
      if (isSoleVoter(view)) {
        // A sole voter leads before its term is durable, so a crash may erase that term everywhere.
        tree.forget(view.node, restored.hardState.term);
        elections.forget(view.node, restored.hardState.term);
      }
      checkRestoredLogMatching(report, tree, view, restored);
      lastHard.set(incarnation.node, restored.hardState);
      view.begin(incarnation, restored);
    },
    stopped(incarnation, stop) {
      of(incarnation.node).disk.isCacheLost = stop.type === 'power-failure';
      reads.stopped(incarnation.node);
      rounds.stopped(incarnation.node);
      machines.stopped(incarnation.node);
      changes.stopped(incarnation.node);
      diskFaults.checkStopReason(report, incarnation, stop);
    },
    stepped,
    written({ node }, file, end, records) {
      snapshots.written(of(node), records);
      of(node).disk.written(file, end, records);
      const last = lastHard.get(node) ?? INITIAL_HARD_STATE;
      lastHard.set(node, checkHardState(report, node, last, records));
    },
    synced(node, file, bytes) {
      const view = of(node);
      snapshots.synced(view, file, bytes, options.sim.now());
      const replaced = view.disk.synced(file, bytes);
      if (replaced < Infinity) majorities.replaced(view, replaced);
      if (view.tryRejoin()) majorities.votesAgain(view);
    },
    applied({ node }, entry, applied) {
      checkApply(report, committed, of(node), entry);
      if (applied !== undefined) machines.applied(node, entry, applied);
    },
    snapshot({ node }, event) {
      snapshots.happened(of(node), event, diskFaults.damaged);
    },
    submitted({ node }, request, what) {
      reads.submitted(node, request, what);
      machines.submitted(node, request, what);
    },
    answered({ node }, request, answer) {
      const index = reads.answered(node, request, answer);
      if (index > 0) majorities.acknowledged(node, index);
      machines.answered(node, request, answer);
    },
    changeSubmitted: ({ node }, request, change) => changes.submitted(node, request, change),
    changeAnswered: ({ node }, request, answer) => changes.answered(node, request, answer),
    happened(what) {
      const { kind, node } = what;
      diskFaults.onEnvironmentEvent(what);
      if (node === undefined) return;
      if (kind === 'directory-lost') {
        of(node).loseDirectory();
        lastHard.delete(node);
      }
      if (kind === 'power-failure-while-down') of(node).disk.isCacheLost = true;
    },
  };
}

function applyLogChange({ log }: NodeView, { type, base, configuration }: LogChange): void {
  if (type === 'replaced') log.reset(base, [], configuration);
  else log.compact(base);
}

/** Checks that the commit index never decreases within an incarnation (Raft, Figure 2). */
function checkCommitMonotonic(report: ReportViolation, view: NodeView, ready: Ready): void {
  if (ready.commitIndex >= view.commitIndex) return;
  const explanation =
    `${view.node} lowered its commit index from ${view.commitIndex} to ${ready.commitIndex} ` +
    `in term ${ready.term}`;
  report('commit-never-back', [view.node], explanation);
}

/** Checks that the term never decreases, starting from the recovered term (Raft §5.1, Figure 2). */
function checkTermMonotonic(report: ReportViolation, view: NodeView, ready: Ready): void {
  if (ready.term >= view.term) return;
  const explanation = `${view.node} went back from term ${view.term} to term ${ready.term}`;
  report('disk-term-never-back', [view.node], explanation);
}
