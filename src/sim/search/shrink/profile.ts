import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { RangeNs, SimProfile } from '../../profile.ts';
import type { Candidate, FailingRun } from './candidate.ts';

const constant = (ns: number): RangeNs => ({ minNs: ns, maxNs: ns });

/** A baseline profile with constant latencies and ordinary settings. */
const BASELINE: SimProfile = {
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
const SLOW_DISK: SimProfile['disk'] = { ...BASELINE.disk, sync: constant(10 * MILLISECOND) };

/**
 * Keeps the real and the assumed clock drift bounds together. Simplifying only one could turn the
 * failure into a clock misconfiguration.
 */
function withClocksOf({ clockBoundPpm, node }: SimProfile, plain: SimProfile): SimProfile {
  const { leaseDriftPpm } = node;
  return {
    ...plain,
    ...(clockBoundPpm === undefined ? {} : { clockBoundPpm }),
    node: { ...plain.node, ...(leaseDriftPpm === undefined ? {} : { leaseDriftPpm }) },
  };
}

function isSame(one: object, other: object): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Proposes the baseline profile as a whole, then one part at a time. */
export function* simplifyProfile(best: () => FailingRun): Generator<Candidate, void, boolean> {
  const propose = (plain: SimProfile): Candidate | undefined => {
    const { scenario } = best();
    const profile = withClocksOf(scenario.profile, plain);
    if (isSame(scenario.profile, profile)) return undefined;
    return { what: 'a simpler profile', scenario: { ...scenario, profile }, isSimpler: true };
  };
  const current = (): SimProfile => best().scenario.profile;
  const proposals = [
    () => BASELINE,
    // Skip this once the disk is the baseline one, or the two proposals would alternate forever.
    () => (isSame(current().disk, BASELINE.disk) ? current() : { ...BASELINE, disk: SLOW_DISK }),
    () => ({ ...BASELINE, node: current().node }),
    () => ({ ...current(), node: BASELINE.node }),
    () => ({ ...current(), disk: BASELINE.disk }),
    () => ({ ...current(), latency: BASELINE.latency }),
    () => ({ ...current(), clientLatency: BASELINE.clientLatency }),
    () => ({ ...current(), turnNs: BASELINE.turnNs }),
    () => ({ ...current(), restartNs: BASELINE.restartNs }),
  ];
  for (const proposal of proposals) {
    const candidate = propose(proposal());
    if (candidate !== undefined) yield candidate;
  }
}
