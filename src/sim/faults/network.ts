import type { Link } from '../../contracts/names.ts';
import { assertNever } from '../../lib/assert.ts';
import type { Random } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import type { MessageFault } from '../network/message-faults.ts';
import { type Victims, chooseVictims } from './victims.ts';

/** Disturbs links until the fault ends. */
export interface NetworkFault {
  readonly type: 'network';
  readonly links: LinkChoice;
  readonly trouble: LinkTrouble;
}

/** A selection of directed links. */
export type LinkChoice =
  /** The outgoing links, incoming links or both of the given nodes. */
  | { readonly of: Victims; readonly direction: 'sent' | 'received' | 'both' }
  /** Up to `count` random links. */
  | { readonly count: number };

/** The ways in which a link can be disturbed. */
export type LinkTrouble =
  /** Messages are randomly lost, duplicated or delayed. */
  | ({ readonly type: 'messages' } & MessageFault)
  /** The link is cut, and messages in flight are held. */
  | { readonly type: 'cut' }
  /** Messages are delayed by `delayNs` ± `jitterNs`. The jitter is at most the delay. */
  | { readonly type: 'slow'; readonly delayNs: number; readonly jitterNs: number }
  /** Connections are reset now and every `everyNs`, losing messages in flight. */
  | { readonly type: 'reset'; readonly everyNs: number };

export async function injectNetworkFault(
  cluster: SimCluster,
  { links: choice, trouble }: NetworkFault,
  random: Random,
): Promise<AsyncDisposable> {
  const links = selectLinks(cluster, choice, random);
  switch (trouble.type) {
    case 'cut':
      return cluster.links.cut(links);
    case 'slow':
      return cluster.links.slow(links, trouble);
    case 'reset':
      return cluster.links.resetEvery(links, trouble.everyNs);
    case 'messages': {
      const ends = links.map((link) =>
        cluster.network.trouble(link, trouble, random.fork(`${link.from}>${link.to}`)),
      );
      return {
        [Symbol.asyncDispose]: async () => {
          for (const end of ends) end();
        },
      };
    }
    default:
      return assertNever(trouble);
  }
}

/** Returns the selected links in node order. */
function selectLinks(cluster: SimCluster, choice: LinkChoice, random: Random): readonly Link[] {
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
