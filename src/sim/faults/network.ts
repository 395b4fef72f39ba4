import type { Link } from '../../contracts/names.ts';
import { assertNever } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import type { MessageFaultRates } from '../network/message-faults.ts';
import { type VictimSelector, chooseVictims, toFaultHandle } from './victims.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { type Message, type Term, toTerm } from '../../raft/core/types.ts';
import { TERM_OR_INDEX_MAX } from '../../raft/driver/peer-check.ts';
import { encodePeerMessage } from '../../raft/driver/peer-message.ts';

/** Disturbs links until the fault ends. */
export interface NetworkFault {
  readonly type: 'network';
  readonly links: LinkSelector;
  readonly trouble: LinkFaultMode;
}

/** A selection of directed links. */
export type LinkSelector =
  /** The outgoing links, incoming links or both of the given nodes. */
  | { readonly of: VictimSelector; readonly direction: 'sent' | 'received' | 'both' }
  /** Up to `count` random links. */
  | { readonly count: number };

/** The ways in which a link can be disturbed. */
export type LinkFaultMode =
  /** Messages are randomly lost, duplicated or delayed. */
  | ({ readonly type: 'messages' } & MessageFaultRates)
  /** The link is cut, and messages in flight are held. */
  | { readonly type: 'cut' }
  /** Messages are delayed by `delayNs` ± `jitterNs`. The jitter is at most the delay. */
  | { readonly type: 'slow'; readonly delayNs: number; readonly jitterNs: number }
  /** Connections are reset now and every `everyNs`, losing messages in flight. */
  | { readonly type: 'reset'; readonly everyNs: number };

export async function injectNetworkFault(
  cluster: SimCluster,
  { links: choice, trouble }: NetworkFault,
  random: SeededRandomGenerator,
): Promise<AsyncDisposable> {
  const links = selectLinks(cluster, choice, random);
  switch (trouble.type) {
    case 'cut':
      return cluster.links.cut(links);
    case 'slow':
      return cluster.links.delayTraffic(links, trouble);
    case 'reset':
      return cluster.links.resetEvery(links, trouble.everyNs);
    case 'messages': {
      const ends = links.map(({ from, to }) =>
        cluster.network.link(from, to).troubles.addFault(trouble, random.fork(`${from}>${to}`)),
      );
      return toFaultHandle(ends);
    }
    default:
      return assertNever(trouble);
  }
}

/** Returns the selected links in node order. */
function selectLinks(
  cluster: SimCluster,
  choice: LinkSelector,
  random: SeededRandomGenerator,
): readonly Link[] {
  const { nodes } = cluster;
  const all = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  if ('count' in choice) {
    const chosen = random.shuffle(all).slice(0, choice.count);
    return all.filter((link) => chosen.includes(link));
  }
  const victims = chooseVictims(cluster, choice.of, random);
  const { direction } = choice;
  return all.filter(
    ({ from, to }) =>
      (direction !== 'received' && victims.includes(from)) ||
      (direction !== 'sent' && victims.includes(to)),
  );
}

/**
 * Delivers one message with an impossibly high term, as from a bit flip or a broken peer. The
 * message is a plain rejection, because Raft trusts all other content.
 */
export interface AbsurdTermFault {
  readonly type: 'absurd-term';
  /** The first victim receives the message from a random other node. */
  readonly victims: VictimSelector;
}

/** Terms around the largest one that a node accepts, and up to the largest safe integer. */
const EXTREME_RAFT_TERMS = [
  2 ** 40,
  TERM_OR_INDEX_MAX - 1,
  TERM_OR_INDEX_MAX,
  TERM_OR_INDEX_MAX + 1,
  Number.MAX_SAFE_INTEGER,
];

export function injectAbsurdTermFault(
  cluster: SimCluster,
  { victims }: AbsurdTermFault,
  random: SeededRandomGenerator,
): void {
  const [victim] = chooseVictims(cluster, victims, random);
  const others = cluster.nodes.filter((node) => node !== victim);
  if (victim === undefined || others.length === 0) return;
  const message = random.pick(makeRejectionMessages(toTerm(random.pick(EXTREME_RAFT_TERMS))));
  const from = random.pick(others);
  cluster.network.hasInvalidMessages = true;
  cluster.node(victim).receive(from, encodePeerMessage({ type: 'raft', message }));
}

function makeRejectionMessages(at: Term): readonly Message[] {
  const result = { success: false, prevIndex: LOG_START.index, hint: LOG_START } as const;
  return [
    { type: 'vote-response', term: at, preVote: false, granted: false },
    { type: 'vote-response', term: at, preVote: true, granted: false },
    { type: 'append-response', term: at, round: 0, result },
    { type: 'read-index-response', term: at, ask: 0, lease: false, readIndex: undefined },
  ];
}
