/** The scenarios for nodes that depend on a server, such as the instances of a service. */
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { drawLogUniform, type FaultPredicate, isKill, isPause } from '../schedules.ts';
import { type FaultChoice, findFault, type HuntScenario, type ScenarioMeans } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

/** The clients work for this long between two faults. */
const GAP_NS = 400 * MILLISECOND;
/** A fault waits this long for the service to acknowledge a write again. */
const RECOVERY_NS_MAX = 20 * SECOND;
const VARIED_DURATION = { min: 0.5, max: 3 };
/** Gong does not know the lease times of a service, so its pauses span the common short ones. */
const PAUSES_NS = [2 * SECOND, 2 * SECOND, 6 * SECOND, 2 * SECOND];

const isReset: FaultPredicate = ({ effects }) => effects.includes('resets-connections');
const isDelay: FaultPredicate = ({ effects }) => effects.includes('adds-latency');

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
    findMissingMeans: (means) => (listUsable(means).length > 0 ? undefined : needs),
    draw(schedule) {
      const { context, random } = schedule;
      const all = listUsable(context);
      for (const [fault, durationNs] of schedule.isVariation ? random.shuffle(all) : all) {
        if (!schedule.hasTime()) break;
        const factor = schedule.isVariation ? drawLogUniform(VARIED_DURATION, random) : 1;
        schedule.add(fault, factor * durationNs, { on: 'write', waitNs: RECOVERY_NS_MAX });
        schedule.atNs += GAP_NS;
      }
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
export const pausedInstance: HuntScenario = defineScenario('paused-instance', 'pauses', (means) =>
  PAUSES_NS.map((durationNs) => [findFault(means, [isPause], 'one'), durationNs]),
);

/** Each server is paused, and restarted if its settings keep its data. */
export const serverOutage: HuntScenario = defineScenario(
  'server-outage',
  'a pause or kill of a server',
  (means) => [
    ...onEachServer(means, isKill, 'role=', SECOND / 2),
    ...onEachServer(means, isPause, 'role=', 2 * SECOND),
  ],
);
