import type { Random } from '../../lib/prng.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { type Message, nodeId, type Term, term } from '../../raft/core/types.ts';
import { NUMBER_MAX } from '../../raft/driver/peer-check.ts';
import { encodePeerMessage } from '../../raft/driver/peer-message.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, chooseVictims } from './victims.ts';

/**
 * Delivers one message with an impossibly high term, as from a bit flip or a broken peer. The
 * message is a plain rejection, because Raft trusts all other content.
 */
export interface AbsurdTermFault {
  readonly type: 'absurd-term';
  /** The first victim receives the message from a random other node. */
  readonly victims: Victims;
}

/** Terms around the largest one that a node accepts, and up to the largest safe integer. */
const TERMS = [2 ** 40, NUMBER_MAX - 1, NUMBER_MAX, NUMBER_MAX + 1, Number.MAX_SAFE_INTEGER];

export function injectAbsurdTermFault(
  cluster: SimCluster,
  { victims }: AbsurdTermFault,
  random: Random,
): void {
  const [victim] = chooseVictims(cluster, victims, random);
  const others = cluster.nodes.filter((node) => node !== victim);
  if (victim === undefined || others.length === 0) return;
  const message = random.pick(rejectionMessages(term(random.pick(TERMS))));
  const from = nodeId(random.pick(others));
  cluster.network.hasInvalidMessages = true;
  cluster.node(victim).receive(from, encodePeerMessage({ type: 'raft', message }));
}

function rejectionMessages(at: Term): readonly Message[] {
  const result = { success: false, prevIndex: LOG_START.index, hint: LOG_START } as const;
  return [
    { type: 'vote-response', term: at, preVote: false, granted: false },
    { type: 'vote-response', term: at, preVote: true, granted: false },
    { type: 'append-response', term: at, round: 0, result },
    { type: 'read-index-response', term: at, ask: 0, lease: false, readIndex: undefined },
  ];
}
