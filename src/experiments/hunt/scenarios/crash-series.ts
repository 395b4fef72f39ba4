/** The scenarios with as many crashes as their time allows. A run skips the optional faults that are late. */
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { drawLogUniform, isKill } from '../schedules.ts';
import type { FaultChoice, FaultDetails, HuntScenario, ScenarioSchedule } from './scenario.ts';
import {
  hasHitSite,
  isCrashPoint,
  isPower,
  listShapes,
  STARTUP_NS_MAX,
  toChoice,
} from './storage.ts';

/** A request must fail during a crash, as its evidence. A run needs that of the first one of each kind. */
const DOWN_NS = { first: 150 * MILLISECOND, later: 30 * MILLISECOND };
/** The time for which the store serves between two crashes. The longer ones let unsynced data accumulate. */
const SERVICE_NS = { min: 2 * MILLISECOND, max: 200 * MILLISECOND };
/** The quickest restart for which the plan has enough faults. */
const RESTART_NS = 30 * MILLISECOND;
/** Faults that must not overlap wait for a settled cluster, and none of them is skipped. */
const SEQUENCE_GAP_NS = SECOND;
/** The store must reach its next checkpoint within this time. */
const FILL = { siteWaitNs: 8 * SECOND, intervalNs: 400 * MILLISECOND };

/** Only the first fault of each kind is required. */
function addSeries(
  schedule: ScenarioSchedule,
  drawNext: (count: number) => readonly [FaultChoice | undefined, gapNs: number, FaultDetails],
): void {
  const { limits, mayOverlap } = schedule.context;
  const latestNs = Math.ceil(limits.endNs / SECOND) * SECOND;
  const kinds = new Set<string>();
  for (let count = 0; schedule.hasTime(); count++) {
    const [fault, gapNs, details] = drawNext(count);
    if (fault === undefined) return;
    const isOptional = mayOverlap && kinds.has(fault.kind);
    kinds.add(fault.kind);
    const when = {
      on: 'write',
      waitNs: STARTUP_NS_MAX,
      ...(isOptional && { isOptional, latestNs }),
    } as const;
    schedule.add(fault, DOWN_NS[isOptional ? 'later' : 'first'], { ...when, ...details });
    schedule.atNs += mayOverlap ? gapNs : SEQUENCE_GAP_NS;
  }
}

/** A single node crashes again as soon as it has served its last writes and accepted new ones. */
export const crashLoop: HuntScenario = {
  name: 'crash-loop',
  load: 'writes',
  fillsTrial: true,
  findMissingMeans({ nodes, faults, startsNodes }) {
    if (nodes > 1 || !startsNodes) return 'a single node that Gong starts';
    return faults.some((one) => isKill(one) || isPower(one))
      ? undefined
      : 'kills or power failures';
  },
  draw(schedule) {
    const { context, random } = schedule;
    const find = (isKind: typeof isKill, ...shapes: string[]): FaultChoice[] =>
      [schedule.find([isKind], ...shapes) ?? []].flat();
    const [kill, power] = [find(isKill, 'one', 'all'), find(isPower, 'one', 'all')];
    // The sites that take time to reach have trials of their own, so the loop starts without any.
    const atSites = [...find(isCrashPoint, 'one', 'all'), ...find(isPower, 'site', 'site-all')];
    const crashes = [...power, ...kill, ...power, ...(context.turn > 0 ? atSites : [])];
    addSeries(schedule, (count) => {
      const afterNs = drawLogUniform(SERVICE_NS, random);
      // The fault follows the next write, which a store that acknowledges too early would lose.
      const details = count % 2 === 0 ? {} : { afterNs };
      return [crashes[count % crashes.length], RESTART_NS + (details.afterNs ?? 0), details];
    });
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.length > 1,
};

/** Large values drive the store into its checkpoints and compactions, and it crashes at each of their sites. */
export const filledStore: HuntScenario = {
  name: 'filled-store',
  load: 'writes',
  fillsTrial: true,
  findMissingMeans({ faults, startsNodes }) {
    if (!startsNodes) return 'nodes that Gong starts';
    const isAtSite = faults.some((one) => isCrashPoint(one) || one.shape.startsWith('site'));
    return isAtSite ? undefined : 'crash points';
  },
  draw(schedule) {
    const { context } = schedule;
    const [crash] = listShapes(context, isCrashPoint, 'all', 'one').filter(
      (one) => !one.isBeforeLoad,
    );
    const power = schedule.find([isPower], 'site-all', 'site');
    // A power failure at a site is another test than a kill.
    const choices = [...(crash ? [toChoice(context, crash)] : []), ...(power ? [power] : [])];
    const fault = choices[context.turn % choices.length];
    addSeries(schedule, () => [fault, FILL.intervalNs, { siteWaitNs: FILL.siteWaitNs }]);
    return schedule.faults;
  },
  hasReachedGoal: hasHitSite,
};
