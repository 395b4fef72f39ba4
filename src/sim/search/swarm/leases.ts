import { MILLISECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { SimProfile } from '../../profile.ts';
import { drawBernoulli, logUniform } from '../draws.ts';
import type { ClientLoadSettings } from '../scenario.ts';
import type { ScenarioConstraints, ScenarioFaultParameters } from './parameters.ts';

/** The lease settings of a seed: its lease reads, and its real and assumed clock drift. */
export interface LeaseScenarioModifiers {
  readonly load: (load: ClientLoadSettings) => ClientLoadSettings;
  readonly on: (profile: SimProfile) => SimProfile;
  /** The required workload, or undefined to let the seed choose. */
  readonly workload?: string;
  readonly clocks: ScenarioFaultParameters['clocks'];
  /** The initial drift of all clocks, or undefined to let the seed choose. */
  readonly drift?: { readonly driftPpmMax: number };
}

const NO_LEASE_MODIFIERS: LeaseScenarioModifiers = {
  load: (load) => load,
  on: (profile) => profile,
  clocks: 'any',
};

/** Enables lease reads in some seeds. Drift stays within the bound unless constrained not to. */
export function drawLeaseSettings(
  random: SeededRandomGenerator,
  {
    readsByLease,
    driftsBeyondBound,
  }: Pick<ScenarioConstraints, 'readsByLease' | 'driftsBeyondBound'>,
): LeaseScenarioModifiers {
  if (driftsBeyondBound === true) return drawLeasesBeyondDriftBound(random);
  if (readsByLease === true) return drawLeasesAtDriftBound(random);
  if (!drawBernoulli(random, 0.4)) return NO_LEASE_MODIFIERS;
  // Draw either a realistic or an extreme drift bound.
  const leaseDriftPpm = drawBernoulli(random, 0.5)
    ? logUniform(random, 10, 1000)
    : logUniform(random, 1000, 300_000);
  const leaseShare = random.pick([0.2, 0.5, 1]);
  const isReadHeavy = drawBernoulli(random, 0.5);
  const keen = random.fork('keen');
  return {
    load: (load) => ({ ...(isReadHeavy ? makeLoadReadHeavy(load, keen) : load), leaseShare }),
    on(profile) {
      const node = { ...profile.node, leaseDriftPpm };
      const driftPpmMax = Math.min(profile.driftPpmMax ?? 0, leaseDriftPpm);
      return { ...profile, driftPpmMax, clockBoundPpm: leaseDriftPpm, node };
    },
    clocks: 'bounded',
  };
}

/** Lets clocks drift up to the configured bound, which exposes a lease that is too long. */
function drawLeasesAtDriftBound(random: SeededRandomGenerator): LeaseScenarioModifiers {
  const leaseDriftPpm = logUniform(random, 10_000, 300_000);
  const leases = drawLeaseOnlySettings(random, leaseDriftPpm, leaseDriftPpm);
  return { ...leases, on: (profile) => ({ ...leases.on(profile), clockBoundPpm: leaseDriftPpm }) };
}

/** Lets clocks drift until a slow leader's lease outlasts a fast follower's election timeout. */
function drawLeasesBeyondDriftBound(random: SeededRandomGenerator): LeaseScenarioModifiers {
  const leaseDriftPpm = logUniform(random, 10, 1000);
  return drawLeaseOnlySettings(random, leaseDriftPpm, logUniform(random, 200_000, 500_000));
}

/**
 * Makes every read a lease read.
 *
 * @param leaseDriftPpm - the drift bound that nodes assume
 * @param driftPpmMax - the real drift bound
 */
function drawLeaseOnlySettings(
  random: SeededRandomGenerator,
  leaseDriftPpm: number,
  driftPpmMax: number,
): LeaseScenarioModifiers {
  const keen = random.fork('keen');
  return {
    load: (load) => ({ ...makeLoadReadHeavy(load, keen), leaseShare: 1 }),
    on: (profile) => ({ ...profile, node: { ...profile.node, checkQuorum: true, leaseDriftPpm } }),
    clocks: 'drifting',
    // Other workloads have no `readShare` setting.
    workload: 'register',
    drift: { driftPpmMax },
  };
}

/**
 * Makes clients mostly read, with short deadlines. Otherwise they would block on writes to an
 * isolated leader and send no reads just when its lease expires.
 */
function makeLoadReadHeavy(
  load: ClientLoadSettings,
  random: SeededRandomGenerator,
): ClientLoadSettings {
  return {
    ...load,
    concurrency: random.integer(15, 40),
    settings: { ...load.settings, readShare: 0.95 },
    ratePerSecond: random.integer(80, 160),
    thinkNs: 0,
    deadlineNs: random.integer(50, 200) * MILLISECOND,
  };
}
