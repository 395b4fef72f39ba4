import type { Clock } from '../src/contracts/clock.ts';
import type { Cluster } from '../src/contracts/cluster.ts';
import type { Evidence } from '../src/contracts/evidence.ts';
import type { Nemesis, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { eachAlone, type FaultValue, linksIn, linksOf, nanosecondsIn } from './fault-value.ts';
import { nodeShapes } from './node-shapes.ts';

/** Each interval is shorter than an election timeout, so nodes lose contact often but briefly. */
const STRETCH_MS = { min: 50, max: 200 };
/** The range that a schedule file may specify. */
const STRETCH_NS = { min: MILLISECOND, max: 60 * SECOND };

/** Evidence that the links held traffic while cut and forwarded traffic between cuts. */
const linksFlapped: Evidence = {
  name: 'links-flapped',
  service: 'slow',
  missing({ links }) {
    const { heldBytes = 0, forwardedBytes = 0 } = links ?? {};
    if (heldBytes === 0) {
      return (
        'traffic to be held while the links were cut, but there was none: the nodes bypass ' +
        'their links or send nothing to each other: see their logs'
      );
    }
    return forwardedBytes > 0
      ? undefined
      : 'traffic to cross the links between two cuts, but there was none: use a longer ' +
          '--nemesis-interval, and check in the node logs whether the nodes reconnect';
  },
  seen: ({ links }) =>
    links === undefined
      ? []
      : [`${links.heldBytes ?? 0} bytes held, ${links.forwardedBytes} forwarded between cuts`],
};

/** Cuts and heals the victims' links several times per second, like a loose cable. */
export const flap: Nemesis = {
  kind: 'flap',
  requires: 'links',
  about: 'cuts and heals links between nodes every 50 to 200 ms',
  band: { label: 'flapping links', light: '#15803d', dark: '#4ade80' },
  shapes: nodeShapes({
    evidence: [linksFlapped],
    deposesLeader: false,
    nodesMin: 2,
    valueOf: (victims, nodes, random) => ({
      groups: eachAlone(nodes, victims),
      cutNs: random.integer(STRETCH_MS.min, STRETCH_MS.max) * MILLISECOND,
      openNs: random.integer(STRETCH_MS.min, STRETCH_MS.max) * MILLISECOND,
    }),
  }),
  inject,
  async healAll(cluster) {
    await cluster.links?.healAll();
  },
  links({ value }) {
    stretchesIn(value);
    return linksIn(flap.kind, value);
  },
};

async function inject(
  cluster: Cluster,
  { value }: ResolvedFault,
  _shape: string,
  clock: Clock,
): Promise<AsyncDisposable> {
  const control = defined(cluster.links, 'the flap fault requires link control');
  const links = linksOf(cluster, flap.kind, value);
  const { cutNs, openNs } = stretchesIn(value);
  const healed = new AbortController();
  const { signal } = healed;
  const goOn = async (first: AsyncDisposable): Promise<void> => {
    for (let cut = first; ; cut = await control.cut(links)) {
      await clock.sleep(cutNs, signal);
      await cut[Symbol.asyncDispose]();
      await clock.sleep(openNs, signal);
      if (signal.aborted) return;
    }
  };
  const flapping = goOn(await control.cut(links));
  // The heal rethrows any error. Until then, avoid an unhandled rejection.
  flapping.catch(() => {});
  return {
    async [Symbol.asyncDispose]() {
      healed.abort();
      await flapping;
    },
  };
}

function stretchesIn(value: FaultValue): { readonly cutNs: number; readonly openNs: number } {
  return {
    cutNs: nanosecondsIn(flap.kind, value, { name: 'cutNs', ...STRETCH_NS }),
    openNs: nanosecondsIn(flap.kind, value, { name: 'openNs', ...STRETCH_NS }),
  };
}
