import { allVoters, isJoint, isSameSet } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { ChangeAnswer, MembershipChange } from '../../raft/driver/membership.ts';
import * as format from '../trace/words.ts';
import type { Committed } from './committed.ts';
import type { Report } from './report.ts';

interface Asked {
  readonly voters: readonly NodeId[];
  /** The highest committed index at the time of the request. */
  readonly committedIndex: number;
}

/**
 * Checks that a confirmed membership change was committed, by any leader, after it was requested
 * (Raft §6). Operators decommission machines based on that confirmation.
 */
export function makeConfirmedChanges(
  report: Report,
  committed: Committed,
): {
  submitted(node: NodeId, request: number, change: MembershipChange): void;
  answered(node: NodeId, request: number, answer: ChangeAnswer): void;
  stopped(node: NodeId): void;
} {
  const open = new Map<NodeId, Map<number, Asked>>();
  return {
    submitted(node, request, { voters }) {
      const asked = open.get(node) ?? new Map<number, Asked>();
      open.set(node, asked.set(request, { voters, committedIndex: committed.lastIndex }));
    },
    answered(node, request, answer) {
      const asked = open.get(node)?.get(request);
      open.get(node)?.delete(request);
      if (asked === undefined || answer.type !== 'ok') return;
      const { voters, committedIndex } = asked;
      const { index } = answer;
      const entry = committed.at(index);
      const made = entry?.kind === 'configuration' ? decodeConfiguration(entry.data) : undefined;
      const isMade = made !== undefined && !isJoint(made) && isSameSet(voters, allVoters(made));
      if (isMade && index > committedIndex) return;
      const there = made === undefined ? 'no configuration' : format.configuration(made);
      const sentence =
        `${node} confirmed the voters ${voters.join(' ')} at index ${index}, ` +
        (isMade ? 'which was committed before the request' : `where ${there} is committed`);
      report('confirmed-change-was-made', [node], sentence);
    },
    stopped(node) {
      open.delete(node);
    },
  };
}
