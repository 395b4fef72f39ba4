/** The scenarios for nodes that depend on others: the instances of a service, or the frontends of a store. */
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { parseRoleName } from '../../../lib/roles.ts';
import {
  drawLogUniform,
  type FaultPredicate,
  isDelay,
  isKill,
  isPause,
  isReset,
} from '../schedules.ts';
import { type FaultChoice, findFault, type HuntScenario, type ScenarioMeans } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

/** The clients work for this long between two faults. */
const GAP_NS = 400 * MILLISECOND;
/** The clients need this long to fill the slow links with commits. */
const WARM_UP_NS = 1_500 * MILLISECOND;
/** A fault waits this long for the service to acknowledge a write again. */
const RECOVERY_NS_MAX = 20 * SECOND;
const VARIED_DURATION = { min: 0.5, max: 3 };
/** Gong does not know the lease times of a service, so its pauses span the common short ones. */
const PAUSES_NS = [2 * SECOND, 2 * SECOND, 6 * SECOND, 2 * SECOND];
/** The nodes of a store often retry for several seconds before they report an error. */
const SERVER_PAUSE_NS = { ofService: 2 * SECOND, ofStore: 4 * SECOND };
const RESTART_NS = SECOND / 2;
/** The peers of a node go on for this long without it, so that they expire and collect what it has left undecided. */
const ABSENCE_NS = 7 * SECOND;

type TimedFault = readonly [fault: FaultChoice | undefined, durationNs: number];

/** @param needs - names the faults, for a cluster that has none of them */
function defineScenario(
  name: string,
  needs: string,
  list: (means: ScenarioMeans) => readonly TimedFault[],
): HuntScenario {
  const listUsable = (means: ScenarioMeans) => list(means).filter(([one]) => one !== undefined);
  return {
    name,
    load: 'any',
    isPatient: true,
    findMissingMeans(means) {
      if (!means.startsNodes && !means.isService) return 'nodes that Gong starts';
      return listUsable(means).length > 0 ? undefined : needs;
    },
    draw(schedule) {
      const { context, random } = schedule;
      const all = listUsable(context);
      const stopsNodes = all.some(([fault]) => parseRoleName(fault?.shape ?? '') !== undefined);
      const prolongsCommits = stopsNodes && context.isTiered;
      if (prolongsCommits) schedule.atNs += WARM_UP_NS;
      for (const [fault, durationNs] of schedule.isVariation ? random.shuffle(all) : all) {
        if (!schedule.hasTime()) break;
        const factor = schedule.isVariation ? drawLogUniform(VARIED_DURATION, random) : 1;
        schedule.add(fault, factor * durationNs, { on: 'write', waitNs: RECOVERY_NS_MAX });
        schedule.atNs += prolongsCommits ? WARM_UP_NS : GAP_NS;
      }
      if (prolongsCommits) schedule.prolongCommits();
      else if (stopsNodes && !context.isService) schedule.widenRoundTrips();
      return schedule.faults;
    },
    hasReachedGoal: ({ faults }) => faults.length > 0,
  };
}

/** Lists one fault for each server, whose role completes the shape. */
function onEachServer(
  means: ScenarioMeans,
  isKind: FaultPredicate,
  shape: string,
  durationNs: number,
): readonly TimedFault[] {
  return means.backends.map((role) => [findFault(means, [isKind], shape + role), durationNs]);
}

/** A server performs requests whose responses never arrive, which provokes retries. */
export const lostResponses: HuntScenario = defineScenario('lost-responses', 'resets', (means) => [
  ...onEachServer(means, isReset, 'all-response-from=', 2 * SECOND),
  ...onEachServer(means, isReset, 'from=', 1.5 * SECOND),
]);

/** One instance loses a server that the others still reach, and then all of them do. */
export const cutLinks: HuntScenario = defineScenario('cut-links', 'partitions', (means) => [
  ...onEachServer(means, isPartition, 'from=', 2 * SECOND),
  ...onEachServer(means, isDelay, 'from=', 1.5 * SECOND),
  ...onEachServer(means, isPartition, 'all-from=', SECOND),
]);

/** An instance stops for longer than its locks and leases last, and then continues its work. */
export const pausedInstance: HuntScenario = defineScenario('paused-instance', 'pauses', (means) => {
  const shapes = means.roles.filter((one) => one.isFrontend).map(({ name }) => `role=${name}`);
  return PAUSES_NS.map((durationNs, i) => [
    findFault(means, [isPause], shapes[i % shapes.length] ?? 'one'),
    durationNs,
  ]);
});

/** Each server, or a node of each role behind the frontends, is paused, and restarted if it keeps its data. */
export const serverOutage: HuntScenario = defineScenario(
  'server-outage',
  'a pause or kill of a server',
  (means) => {
    const { isService, roles } = means;
    if (isService)
      return [
        ...onEachServer(means, isKill, 'role=', RESTART_NS),
        ...onEachServer(means, isPause, 'role=', SERVER_PAUSE_NS.ofService),
      ];
    const behind = roles.filter((one) => !one.isFrontend);
    const kills = behind.map(({ name, nodes }): TimedFault => [
      findFault(means, [isKill], `role=${name}`),
      nodes === 1 ? RESTART_NS : ABSENCE_NS,
    ]);
    const servers = { ...means, backends: behind.map(({ name }) => name) };
    const pauses = onEachServer(servers, isPause, 'role=', SERVER_PAUSE_NS.ofStore);
    // The locks that one outage leaves keep the next from catching many commits, so the longest goes first.
    return [...kills, ...pauses].toSorted(([, a], [, b]) => b - a);
  },
);
