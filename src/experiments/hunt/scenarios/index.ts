import { isLeaderlessService } from '../../../contracts/servers.ts';
import type { ConsistencyPromise, Target } from '../../../contracts/target.ts';
import { listBackendRoles } from '../../../lib/roles.ts';
import { clientDisconnects } from './client-disconnects.ts';
import { crashLoop, filledStore } from './crash-series.ts';
import { clockStep, leaseSteps, restartAfterStep } from './clock-step.ts';
import { deposedLeader } from './deposed-leader.ts';
import { directedCuts } from './directed-cuts.ts';
import { followerBehindSnapshot } from './follower-behind-snapshot.ts';
import { interruptedElection } from './interrupted-election.ts';
import { laggingFollower } from './lagging-follower.ts';
import { lateMessages } from './late-messages.ts';
import { leaderSuccession } from './leader-succession.ts';
import { longOutage } from './long-outage.ts';
import { missedWrites } from './missed-writes.ts';
import { noisyConnections } from './noisy-connections.ts';
import { outdatedMinority } from './outdated-minority.ts';
import { readingFrontend } from './reading-frontend.ts';
import { restartAll } from './restart-all.ts';
import { returningLeader } from './returning-leader.ts';
import type { HuntScenario, ScenarioMeans } from './scenario.ts';
import { cutLinks, lostResponses, pausedInstance, serverOutage } from './service.ts';
import { crashPoints, diskErrors, powerFailures } from './storage.ts';
import { storm } from './storm.ts';

/**
 * The scenarios in the order in which a hunt starts with them. The first one measures the failover
 * time, and the next few can use an estimate. The restart comes late, because every audit has one too.
 *
 * Two other scenarios are not worth their time. Holding the bytes of existing connections while new
 * ones work finds nothing more, and the restart of a voter outlasts the election that it should hit.
 */
const STORE_SCENARIOS: readonly HuntScenario[] = [
  deposedLeader,
  clockStep,
  followerBehindSnapshot,
  laggingFollower,
  powerFailures,
  diskErrors,
  lateMessages,
  returningLeader,
  interruptedElection,
  leaderSuccession,
  crashPoints,
  storm,
  restartAll,
  outdatedMinority,
  missedWrites,
  longOutage,
  noisyConnections,
  directedCuts,
  clientDisconnects,
  crashLoop,
  filledStore,
];

/** Outlasting a longer log takes the time of several scenarios, which therefore go first. */
const LONG_LOG_WRITES = 3_000;

const LINK_SCENARIOS = [lostResponses, pausedInstance, cutLinks];
/** Noise and directed cuts also break links, so a store with tiers starts with the outages. */
export const TIER_SCENARIOS: readonly HuntScenario[] = [
  serverOutage,
  restartAfterStep,
  readingFrontend,
  pausedInstance,
  lostResponses,
  cutLinks,
];

export const HUNT_SCENARIOS: readonly HuntScenario[] = [
  ...STORE_SCENARIOS,
  ...LINK_SCENARIOS,
  serverOutage,
  readingFrontend,
  restartAfterStep,
  leaseSteps,
];

/** Returns the scenarios that suit a target. */
export function listScenarios({
  system: { target },
  workloads = [],
}: {
  readonly system: { readonly target: Target };
  readonly workloads?: readonly { readonly promise: ConsistencyPromise }[];
}): readonly HuntScenario[] {
  const hasSteadyLeases = workloads.some(
    ({ promise: { leases } }) => leases !== undefined && leases.followWallClock !== true,
  );
  return [...listForArchitecture(target), ...(hasSteadyLeases ? [leaseSteps] : [])];
}

/** Returns the scenarios in the order of their first turns. See `SnapshotTraits.retainedWrites`. */
export function orderScenarios(
  scenarios: readonly HuntScenario[],
  means: Pick<ScenarioMeans, 'retainedWrites' | 'hasLeader' | 'isTiered'>,
): readonly HuntScenario[] {
  const first = [
    ...(means.isTiered ? TIER_SCENARIOS : []),
    ...(means.hasLeader ? [] : [missedWrites]),
  ];
  const rank = (one: HuntScenario): number =>
    first.includes(one)
      ? first.indexOf(one) - first.length
      : Number(hasLongLog(means) && one.needsSnapshot === true);
  return scenarios.toSorted((a, b) => rank(a) - rank(b));
}

export function hasLongLog({ retainedWrites = 0 }: Pick<ScenarioMeans, 'retainedWrites'>): boolean {
  return retainedWrites > LONG_LOG_WRITES;
}

function listForArchitecture(target: Target): readonly HuntScenario[] {
  if (isLeaderlessService(target))
    return [...LINK_SCENARIOS, serverOutage, restartAll, clientDisconnects];
  if ((target.roles?.length ?? 0) < 2) return STORE_SCENARIOS;
  const onLinks = listBackendRoles(target).length > 0 ? LINK_SCENARIOS : [];
  const ofTiers =
    onLinks.length > 0 && !target.hasLeader ? [readingFrontend, restartAfterStep] : [];
  return STORE_SCENARIOS.toSpliced(1, 0, ...onLinks, serverOutage, ...ofTiers);
}
