import { PARTITION_STEP_SHAPES } from '../../../../nemesis/clock.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { isKill } from '../schedules.ts';
import {
  findFault,
  findMissingFailover,
  type HuntScenario,
  type ScenarioMeans,
} from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const CUT_FAILOVERS = 2;
const CLOCK_LANE = 1;
const CUT_WAIT_NS = 10 * SECOND;
const RESTART = { stepNs: SECOND, downNs: 100 * MILLISECOND, waitNs: 2 * SECOND };

function findClockKind({ faults }: ScenarioMeans): string | undefined {
  return faults.find(
    ({ effects, isRestricted }) => effects.includes('steps-clocks') && !isRestricted,
  )?.kind;
}

/**
 * The leader is cut off, and its clock steps back or those of the others step forward. A lease on the
 * wall clock then outlasts the election of a successor. Steps and partitions in turn do not show this.
 */
export const clockStep: HuntScenario = {
  name: 'clock-step',
  load: 'any',
  findMissingMeans(means) {
    if (findClockKind(means) === undefined) return 'clock steps';
    if (findFault(means, [isPartition], 'leader', 'one') === undefined)
      return 'a partition of one node';
    return findMissingFailover(means) ?? (means.mayOverlap ? undefined : 'overlapping faults');
  },
  draw(schedule) {
    const { context, random } = schedule;
    const [kind = '', cut] = [
      findClockKind(context),
      schedule.find([isPartition], 'leader', 'one'),
    ];
    const durationNs = CUT_FAILOVERS * context.failoverNs + SECOND / 2;
    // Without a leader, consecutive partitions hit the nodes in turn.
    const repeats = context.hasLeader ? 1 : Math.max(1, context.replaceableNodes.length);
    const shapes = schedule.isVariation
      ? random.shuffle(PARTITION_STEP_SHAPES)
      : PARTITION_STEP_SHAPES;
    for (const [i, shape] of shapes
      .flatMap((one) => Array.from({ length: repeats }, () => one))
      .entries()) {
      if (i >= shapes.length && !schedule.hasTime()) break;
      // The step waits for the partition, which waits for a leader.
      schedule.addAlongside({ kind, shape }, durationNs, { lane: CLOCK_LANE, waitNs: CUT_WAIT_NS });
      // A leader that receives writes may notice its isolation and resign.
      schedule.add(cut, durationNs, schedule.vary(true, true, false) ? { onlyReads: true } : {});
      schedule.atNs += context.failoverNs;
    }
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.some(({ effects }) => effects.includes('steps-clocks')),
};

/** The check of lease timing skips leases that overlap other faults, so these steps occur alone. */
export const leaseSteps: HuntScenario = {
  name: 'lease-steps',
  load: 'any',
  runsAlone: true,
  findMissingMeans(means) {
    if (means.leaseNs === undefined) return 'the workload lease';
    return findClockKind(means) === undefined ? 'clock steps' : undefined;
  },
  draw(schedule) {
    const { leaseNs = 0, nodes } = schedule.context;
    const kind = findClockKind(schedule.context) ?? '';
    for (const sign of ['-', '+']) {
      // A lease must begin before the step, and can be overdue only after its tolerance.
      schedule.atNs += leaseNs / 2;
      // Equal steps of all nodes respect any limit on their offset.
      schedule.add({ kind, shape: `${nodes === 1 ? 'one' : 'all'}=${sign}1h` }, leaseNs + SECOND);
    }
    return schedule.faults;
  },
  hasReachedGoal: (run) => clockStep.hasReachedGoal(run),
};

/**
 * All clocks run ahead and return, and then a node of each role behind the frontends restarts. It
 * must not issue a timestamp or an ID below those that it has issued before.
 */
export const restartAfterStep: HuntScenario = {
  name: 'restart-after-step',
  load: 'any',
  // The timestamps of a correct store may now stand still for an hour, so that nothing expires.
  isLast: true,
  findMissingMeans(means) {
    if (!means.isTiered) return 'several roles and no leader';
    if (findClockKind(means) === undefined) return 'clock steps';
    return findFault(means, [isKill], 'one') === undefined ? 'a kill of one node' : undefined;
  },
  draw(schedule) {
    const { context } = schedule;
    const step = schedule.vary('+1h', '+2s', '+20s');
    // Equal steps of all nodes respect any limit on their offset.
    schedule.add({ kind: findClockKind(context) ?? '', shape: `all=${step}` }, RESTART.stepNs);
    for (const role of context.backends) {
      const kill = schedule.find([isKill], `role=${role}`, 'one');
      schedule.addAfterWrite(kill, RESTART.downNs, RESTART.waitNs);
    }
    return schedule.faults;
  },
  hasReachedGoal: (run) =>
    clockStep.hasReachedGoal(run) && run.faults.some(({ processes }) => processes.length > 0),
};
