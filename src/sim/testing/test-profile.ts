import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { RangeNs, SimProfile } from '../profile.ts';

function rangeFromMs(min: number, max: number): RangeNs {
  return { minNs: min * MILLISECOND, maxNs: max * MILLISECOND };
}

/** Healthy machines on a LAN with short timeouts, for tests that do not depend on the profile. */
export const TEST_PROFILE: SimProfile = {
  disk: { read: rangeFromMs(0, 1), sync: rangeFromMs(1, 5) },
  latency: rangeFromMs(1, 5),
  clientLatency: rangeFromMs(1, 2),
  turnNs: 20_000,
  restartNs: rangeFromMs(100, 1000),
  node: {
    electionTimeout: rangeFromMs(150, 300),
    heartbeatIntervalNs: 50 * MILLISECOND,
    maxEntriesPerAppend: 16,
    maxBytesPerAppend: 65_536,
    maxInflightAppends: 4,
    requestTimeoutNs: SECOND,
    segmentBytesMax: 16_384,
  },
};

/** The default test profile with faster restarts. */
export const QUICK_RESTART_PROFILE: SimProfile = {
  ...TEST_PROFILE,
  restartNs: rangeFromMs(100, 300),
};
