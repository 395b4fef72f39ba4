import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { INCREASE_LOAD_HINT, checkVictimsHadLoad } from './evidence.ts';
import { readInteger } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

const BYTES_PER_KIB = 1024;
/** Per second. This is enough for heartbeats but not for the log entries of busy clients. */
const RANDOM_BANDWIDTH_RANGE_KIB = { min: 8, max: 64 };
/** The range that a schedule file may specify, in bytes per second. */
const ALLOWED_BANDWIDTH_RANGE = { min: BYTES_PER_KIB, max: 1024 ** 3 };

/** Evidence that the links throttled traffic while a victim had an operation in flight. */
const trafficThrottled: EvidenceRequirement = {
  name: 'bandwidth-spent',
  service: 'slow',
  describeMissing: (fault) =>
    (fault.links?.throttledBytes ?? 0) > 0
      ? checkVictimsHadLoad(fault)
      : `expected traffic on its links to be throttled, but it stayed below the limit: ${INCREASE_LOAD_HINT}`,
  describeObserved: ({ links }) =>
    links === undefined ? [] : [`${links.throttledBytes ?? 0} bytes throttled`],
};

/** Limits the bandwidth of the victims' links, so that heartbeats queue behind log entries. */
export const bandwidth: Nemesis = makeLinkDegradingNemesis({
  kind: 'bandwidth',
  requires: 'bandwidth',
  effects: ['slows-links'],
  about: 'limits the links of nodes to 8 to 64 KiB/s',
  band: { label: 'bandwidth', light: '#4338ca', dark: '#a5b4fc' },
  evidence: trafficThrottled,
  draw: (random) => ({
    bytesPerSecond:
      random.integer(RANDOM_BANDWIDTH_RANGE_KIB.min, RANDOM_BANDWIDTH_RANGE_KIB.max) *
      BYTES_PER_KIB,
  }),
  read: (value) =>
    readInteger('bandwidth', value, { name: 'bytesPerSecond', ...ALLOWED_BANDWIDTH_RANGE }),
  async apply(control, links, bytesPerSecond) {
    const fault = await control.throttle?.(links, bytesPerSecond);
    return defined(fault, 'the bandwidth fault requires links that support throttling');
  },
});
