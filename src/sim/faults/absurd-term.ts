import type { Random } from '../../lib/prng.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { type Message, nodeId, type Term, term } from '../../raft/core/types.ts';
import { NUMBER_MAX } from '../../raft/driver/peer-check.ts';
import { encodePeerMessage } from '../../raft/driver/peer-message.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, victimsOf } from './victims.ts';

/**
 * One message arrives with a term that no cluster ever gets to: a bit of it has changed, or whoever sent it is
 * broken. It says nothing else, since Raft believes what peers say.
 */
export interface AbsurdTermFault {
  readonly type: 'absurd-term';
  /** The first of them hears it, from another node. */
  readonly victims: Victims;
}

/** The greatest that a node believes, one more, and what no number can count on from. */
const TERMS = [2 ** 40, NUMBER_MAX - 1, NUMBER_MAX, NUMBER_MAX + 1, Number.MAX_SAFE_INTEGER];

export function injectAbsurdTermFault(
  cluster: SimCluster,
  { victims }: AbsurdTermFault,
  random: Random,
): void {
  const [victim] = victimsOf(cluster, victims, random);
  const others = cluster.nodes.filter((node) => node !== victim);
  if (victim === undefined || others.length === 0) return;
  const message = random.pick(refusals(term(random.pick(TERMS))));
  const from = nodeId(random.pick(others));
  cluster.network.isHonest = false;
  cluster.node(victim).receive(from, encodePeerMessage({ type: 'raft', message }));
}

function refusals(at: Term): readonly Message[] {
  const result = { success: false, prevIndex: LOG_START.index, hint: LOG_START } as const;
  return [
    { type: 'vote-response', term: at, preVote: false, granted: false },
    { type: 'vote-response', term: at, preVote: true, granted: false },
    { type: 'append-response', term: at, round: 0, result },
    { type: 'read-index-response', term: at, ask: 0, lease: false, readIndex: undefined },
  ];
}
