import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { RangeNs, SimProfile } from '../../profile.ts';
import type { ShrinkCandidateGenerator, FailingRun } from './candidate.ts';

const constant = (ns: number): RangeNs => ({ minNs: ns, maxNs: ns });

/** A baseline profile with constant latencies and ordinary settings. */
const BASELINE_PROFILE: SimProfile = {
  disk: { read: constant(MILLISECOND), sync: constant(2 * MILLISECOND) },
  latency: constant(2 * MILLISECOND),
  clientLatency: constant(MILLISECOND),
  turnNs: 20_000,
  restartNs: constant(100 * MILLISECOND),
  node: {
    electionTimeout: { minNs: 150 * MILLISECOND, maxNs: 300 * MILLISECOND },
    heartbeatIntervalNs: 50 * MILLISECOND,
    maxEntriesPerAppend: 16,
    maxBytesPerAppend: 65_536,
    maxInflightAppends: 4,
    requestTimeoutNs: SECOND,
    segmentBytesMax: 64 * 1024 * 1024,
  },
};

/** A disk slower than the network, which exposes messages that are sent before an fsync. */
const SLOW_DISK_PROFILE: SimProfile['disk'] = {
  ...BASELINE_PROFILE.disk,
  sync: constant(10 * MILLISECOND),
};

/**
 * Keeps the real and the assumed clock drift bounds together. Simplifying only one could turn the
 * failure into a clock misconfiguration.
 */
function keepClockDriftBounds({ clockBoundPpm, node }: SimProfile, plain: SimProfile): SimProfile {
  const { leaseDriftPpm } = node;
  return {
    ...plain,
    ...(clockBoundPpm === undefined ? {} : { clockBoundPpm }),
    node: { ...plain.node, ...(leaseDriftPpm === undefined ? {} : { leaseDriftPpm }) },
  };
}

function isSameJson(one: object, other: object): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Proposes the baseline profile as a whole, then one part at a time. */
export function* simplifyProfile(best: () => FailingRun): ShrinkCandidateGenerator {
  const current = (): SimProfile => best().scenario.profile;
  const proposals = [
    () => BASELINE_PROFILE,
    // Skip this once the disk is the baseline one, or the two proposals would alternate forever.
    () =>
      isSameJson(current().disk, BASELINE_PROFILE.disk)
        ? current()
        : { ...BASELINE_PROFILE, disk: SLOW_DISK_PROFILE },
    () => ({ ...BASELINE_PROFILE, node: current().node }),
    () => ({ ...current(), node: BASELINE_PROFILE.node }),
    () => ({ ...current(), disk: BASELINE_PROFILE.disk }),
    () => ({ ...current(), latency: BASELINE_PROFILE.latency }),
    () => ({ ...current(), clientLatency: BASELINE_PROFILE.clientLatency }),
    () => ({ ...current(), turnNs: BASELINE_PROFILE.turnNs }),
    () => ({ ...current(), restartNs: BASELINE_PROFILE.restartNs }),
  ];
  for (const proposal of proposals) {
    const { scenario } = best();
    const profile = keepClockDriftBounds(scenario.profile, proposal());
    if (isSameJson(scenario.profile, profile)) continue;
    yield { what: 'simplify the profile', scenario: { ...scenario, profile }, isSimpler: true };
  }
}
