import type { LinkNoise } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis, NemesisShape } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { plural } from '../src/lib/text.ts';
import { INCREASE_LOAD_HINT } from './evidence.ts';
import { type FaultParameters, readInteger, readNumber, withFields } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';
import { reset } from './reset.ts';
import { slow } from './slow.ts';

/** Most handshakes, and most requests with a few hops, still succeed. */
const PERCENT_RANGE = { min: 2, max: 10 };
const LONGEST_HOLD_NS = SECOND;
/** The ranges that a schedule file may specify. */
const PROBABILITY_LIMITS = { min: 0.0001, max: 0.5 };
const LONGEST_HOLD_LIMITS_NS = { min: 2 * MILLISECOND, max: 60 * SECOND };
const SEED_RANGE = { min: 0, max: 2 ** 31 - 1 };

/** Evidence that chunks of the nodes' traffic were held, or had their connections reset. */
const connectionsDisturbed: EvidenceRequirement = {
  name: 'connections-disturbed',
  service: 'slow',
  describeMissing({ links }) {
    const { noiseHolds = 0, noiseResets = 0, forwardedBytes = 0 } = links ?? {};
    if (noiseHolds + noiseResets > 0) return undefined;
    const expected = 'expected a connection between nodes to be held or reset';
    return forwardedBytes === 0
      ? `${expected}, but the links carried nothing: name other links, or see in the logs whether the nodes bypass their links`
      : `${expected}, but the links carried only ${forwardedBytes} bytes: ${INCREASE_LOAD_HINT}, a longer --fault-duration, or a higher probability in a schedule`;
  },
  describeObserved: ({ links }) =>
    links === undefined
      ? []
      : [`${plural(links.noiseHolds ?? 0, 'hold')}, ${plural(links.noiseResets ?? 0, 'reset')}`],
};

const base = makeLinkDegradingNemesis({
  kind: 'noise',
  requires: 'links',
  effects: [...reset.effects, ...slow.effects],
  about: 'holds or resets single connections between nodes, at 2 to 10 % of their chunks of data',
  band: { label: 'noise', light: '#475569', dark: '#94a3b8' },
  evidence: connectionsDisturbed,
  roleEvidence: connectionsDisturbed,
  draw: (random) => ({
    probability: random.integer(PERCENT_RANGE.min, PERCENT_RANGE.max) / 100,
    delayNs: LONGEST_HOLD_NS,
    seed: random.integer(SEED_RANGE.min, SEED_RANGE.max),
  }),
  read: readNoise,
  async apply(control, links, parameters) {
    const fault = await control.addNoise?.(links, parameters);
    return defined(fault, 'the noise fault requires link proxies');
  },
});

function readNoise(value: FaultParameters): LinkNoise {
  return {
    probability: readNumber(base.kind, value, { name: 'probability', ...PROBABILITY_LIMITS }),
    holdNsMax: readInteger(base.kind, value, { name: 'delayNs', ...LONGEST_HOLD_LIMITS_NS }),
    seed: String(readInteger(base.kind, value, { name: 'seed', ...SEED_RANGE })),
  };
}

const onProxies = (shape: NemesisShape): NemesisShape => ({ ...shape, needsLinkProxies: true });

/**
 * Disturbs one connection among many, at any point of an exchange. A fault on a whole link catches
 * only the few requests that are in flight when it starts.
 */
export const noise: Nemesis = {
  ...base,
  combines: [reset.kind, slow.kind],
  shapes: base.shapes.map(onProxies),
  parseShape(name) {
    const shape = base.parseShape?.(name);
    return shape && onProxies(shape);
  },
  withDelay: (fault, delayNs) => withFields(fault, { delayNs }),
  withProbability: (fault, probability) => withFields(fault, { probability }),
};
