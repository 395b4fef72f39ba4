import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { isKill, isPause } from '../schedules.ts';
import { type FaultChoice, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const LENGTH_FAILOVERS = 20;
const LENGTH_NS_MIN = 6 * SECOND;
const INSTANT_RESTART_NS = 10 * MILLISECOND;
const FAULTS_MIN = 5;

/**
 * Dense short faults on slow links. Many bugs need a fault within one round trip, and the delay makes
 * a round trip last a fifth of an election.
 */
export const storm: HuntScenario = {
  name: 'storm',
  load: 'open',
  findMissingMeans: ({ faults }) => (faults.some(isPartition) ? undefined : 'partitions'),
  draw(schedule) {
    const { context, random } = schedule;
    const lasting = (min: number, max: number) => () => schedule.drawFailovers(min, max);
    const anyCut = context.faults.find(isPartition);
    const onLeader = schedule.find([isPartition], 'leader', 'one') ?? anyCut;
    const cuts: (readonly [FaultChoice | undefined, () => number])[] = [
      [onLeader && { kind: onLeader.kind, shape: onLeader.shape }, lasting(1, 4)],
      [schedule.find([isPartition], 'leader-minority', 'one'), lasting(1, 4)],
      [schedule.find([isPartition], 'halves'), lasting(0.7, 3)],
      [schedule.find([isPartition], 'one-way'), lasting(1, 4)],
    ];
    const kills: typeof cuts = [
      [schedule.find([isKill], 'leader', 'one'), lasting(0.03, 1.7)],
      [schedule.find([isKill], 'one'), () => INSTANT_RESTART_NS],
    ];
    const pauses: typeof cuts = [[schedule.find([isPause], 'leader', 'one'), lasting(1, 3)]];
    // A target that survives only some shapes needs time to recover from a kill.
    const others = context.mayOverlap ? schedule.vary(kills, pauses, []) : [];
    const choices = [...cuts, ...others].filter(([fault]) => fault !== undefined);
    while (schedule.hasTime(Math.max(LENGTH_NS_MIN, LENGTH_FAILOVERS * context.failoverNs))) {
      const [fault, drawDurationNs] = random.pick(choices);
      const durationNs = drawDurationNs();
      // No client may notice an instant restart.
      const isOptional = durationNs === INSTANT_RESTART_NS && schedule.faults.length > 0;
      if (context.mayOverlap)
        schedule.addAlongside(fault, durationNs, isOptional ? { isOptional } : {});
      else schedule.add(fault, durationNs);
      schedule.atNs += schedule.drawFailovers(0.7, 3);
    }
    schedule.delayAllLinks(schedule.vary(0.1, 0.05, 0.2));
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.length >= FAULTS_MIN,
};
