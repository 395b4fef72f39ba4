import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { readInteger } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

/** Each interval is shorter than an election timeout, so nodes lose contact often but briefly. */
const FLAP_INTERVAL_RANGE_MS = { min: 50, max: 200 };
/** The range that a schedule file may specify. */
const FLAP_INTERVAL_LIMITS_NS = { min: MILLISECOND, max: 60 * SECOND };

/** Evidence that the links held traffic while cut and forwarded traffic between cuts. */
const linksFlapped: EvidenceRequirement = {
  name: 'links-flapped',
  service: 'slow',
  describeMissing({ links }) {
    const { heldBytes = 0, forwardedBytes = 0 } = links ?? {};
    if (heldBytes === 0) {
      return (
        'expected traffic to be held while the links were cut, but there was none: the nodes ' +
        'bypass their links or send nothing to each other: see their logs'
      );
    }
    return forwardedBytes > 0
      ? undefined
      : 'expected traffic to cross the links between two cuts, but there was none: use a longer ' +
          '--nemesis-interval, and check in the node logs whether the nodes reconnect';
  },
  describeObserved: ({ links }) =>
    links === undefined
      ? []
      : [`${links.heldBytes ?? 0} bytes held, ${links.forwardedBytes} forwarded between cuts`],
};

/** Cuts and heals the victims' links several times per second, like a loose cable. */
export const flap: Nemesis = makeLinkDegradingNemesis({
  kind: 'flap',
  requires: 'links',
  effects: [],
  about: 'cuts and heals links between nodes every 50 to 200 ms',
  band: { label: 'flapping links', light: '#15803d', dark: '#4ade80' },
  evidence: linksFlapped,
  draw: (random) => ({
    cutNs: random.integer(FLAP_INTERVAL_RANGE_MS.min, FLAP_INTERVAL_RANGE_MS.max) * MILLISECOND,
    openNs: random.integer(FLAP_INTERVAL_RANGE_MS.min, FLAP_INTERVAL_RANGE_MS.max) * MILLISECOND,
  }),
  read: (value) => ({
    cutNs: readInteger('flap', value, { name: 'cutNs', ...FLAP_INTERVAL_LIMITS_NS }),
    openNs: readInteger('flap', value, { name: 'openNs', ...FLAP_INTERVAL_LIMITS_NS }),
  }),
  async apply(control, links, { cutNs, openNs }, clock) {
    const healed = new AbortController();
    const { signal } = healed;
    const flapUntilHealed = async (first: AsyncDisposable): Promise<void> => {
      for (let cut = first; ; cut = await control.cut(links)) {
        await clock.sleep(cutNs, signal);
        await cut[Symbol.asyncDispose]();
        await clock.sleep(openNs, signal);
        if (signal.aborted) return;
      }
    };
    const flapping = flapUntilHealed(await control.cut(links));
    // The heal rethrows any error. Until then, avoid an unhandled rejection.
    flapping.catch(() => {});
    return {
      async [Symbol.asyncDispose]() {
        healed.abort();
        await flapping;
      },
    };
  },
});
