import { allVoters, isJoint, isSameSet } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { ChangeResponse, MembershipChange } from '../../raft/driver/membership.ts';
import * as format from '../trace/format.ts';
import type { CommittedEntries } from './committed.ts';
import type { ReportViolation } from './report.ts';

interface PendingChange {
  readonly voters: readonly NodeId[];
  /** The highest committed index at the time of the request. */
  readonly committedIndex: number;
}

/**
 * Checks that a confirmed membership change was committed, by any leader, after it was requested
 * (Raft §6). Operators decommission machines based on that confirmation.
 */
export function makeConfirmedChanges(
  report: ReportViolation,
  committed: CommittedEntries,
): {
  submitted(node: NodeId, request: number, change: MembershipChange): void;
  answered(node: NodeId, request: number, answer: ChangeResponse): void;
  stopped(node: NodeId): void;
} {
  const open = new Map<NodeId, Map<number, PendingChange>>();
  return {
    submitted(node, request, { voters }) {
      const pending = open.get(node) ?? new Map<number, PendingChange>();
      open.set(node, pending.set(request, { voters, committedIndex: committed.lastIndex }));
    },
    answered(node, request, answer) {
      const pending = open.get(node)?.get(request);
      open.get(node)?.delete(request);
      if (pending === undefined || answer.type !== 'ok') return;
      const { voters, committedIndex } = pending;
      const { index } = answer;
      const entry = committed.at(index);
      const made = entry?.kind === 'configuration' ? decodeConfiguration(entry.data) : undefined;
      const isMade = made !== undefined && !isJoint(made) && isSameSet(voters, allVoters(made));
      if (isMade && index > committedIndex) return;
      const there = made === undefined ? 'no configuration' : format.configuration(made);
      const explanation =
        `${node} confirmed the voters ${voters.join(' ')} at index ${index}, ` +
        (isMade ? 'which was committed before the request' : `where ${there} is committed`);
      report('confirmed-change-was-made', [node], explanation);
    },
    stopped(node) {
      open.delete(node);
    },
  };
}
