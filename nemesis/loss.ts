import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { INCREASE_LOAD_HINT, checkVictimsHadLoad } from './evidence.ts';
import { readInteger } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

/** Loss above 25 % acts like a partition, because TCP doubles its timeout on every loss. */
const LOSS_PERCENT_RANGE = { min: 5, max: 25 };

/** Evidence that the links dropped packets while a victim had an operation in flight. */
const packetsLost: EvidenceRequirement = {
  name: 'packets-lost',
  service: 'slow',
  describeMissing: (fault) =>
    (fault.links?.lostPackets ?? 0) > 0
      ? checkVictimsHadLoad(fault)
      : `expected packets to be lost on its links, but none were: ${INCREASE_LOAD_HINT}, or a longer --nemesis-interval`,
  describeObserved: ({ links }) =>
    links === undefined ? [] : [`${links.lostPackets ?? 0} packets lost`],
};

/**
 * Drops packets on the victims' links. TCP retransmits them, so messages arrive late rather than
 * never, and followers may suspect a healthy leader.
 */
export const loss: Nemesis = makeLinkDegradingNemesis({
  kind: 'loss',
  requires: 'loss',
  effects: ['slows-links'],
  about: 'drops 5 to 25 % of the packets between nodes',
  band: { label: 'loss', light: '#0369a1', dark: '#7dd3fc' },
  evidence: packetsLost,
  draw: (random) => ({ percent: random.integer(LOSS_PERCENT_RANGE.min, LOSS_PERCENT_RANGE.max) }),
  read: (value) => readInteger('loss', value, { name: 'percent', min: 1, max: 99 }),
  async apply(control, links, percent) {
    const fault = await control.dropPackets?.(links, percent / 100);
    return defined(fault, 'the loss fault requires links that can drop packets');
  },
});
