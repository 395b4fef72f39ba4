import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { NOISE_PROBABILITY } from '../noise-strength.ts';
import { drawLogUniform, isClockStep, isKill, isNoise } from '../schedules.ts';
import { findFault, type HuntScenario, type ScenarioSchedule } from './scenario.ts';

/**
 * The turns take these strengths in order. Strong noise provokes retries of retries. Under mild noise,
 * a long exchange gets far before it breaks, and a hold may outlast a timeout.
 */
const STRENGTHS = [
  { share: 0.4, holdNs: SECOND },
  { share: 1, holdNs: SECOND },
  { share: 0.12, holdNs: 3 * SECOND },
  { share: 0.6, holdNs: 200 * MILLISECOND },
  { share: 0.25, holdNs: 5 * SECOND },
] as const;
const TURN_NS = 8 * SECOND;
const KILL_NS = { min: 50 * MILLISECOND, max: SECOND };
const KILL_INTERVAL_NS = 2.5 * SECOND;
const KILLS_PER_TURN = 3;
const LANES = { kills: 0, noise: 1, clocks: 2 };

/** Single connections stall or break, while the others work and the nodes of each role restart. */
export const noisyConnections: HuntScenario = {
  name: 'noisy-connections',
  load: 'any',
  isPatient: true,
  isRepeated: true,
  findMissingMeans: (means) => (findFault(means, [isNoise], 'all') ? undefined : 'noise'),
  draw(schedule) {
    const { turn, limits, noiseMax = NOISE_PROBABILITY.max, mayOverlap } = schedule.context;
    const { share, holdNs } = STRENGTHS[turn % STRENGTHS.length] ?? STRENGTHS[0];
    const durationNs = Math.max(SECOND, Math.min(TURN_NS, limits.endNs - schedule.atNs));
    const endNs = schedule.atNs + durationNs;
    const probability = Number((share * noiseMax).toPrecision(2));
    const details = { lane: LANES.noise, probability, delayNs: holdNs };
    schedule.addAlongside(schedule.find([isNoise], 'all'), durationNs, details);
    // The instance of a service need not be able to start while its connections break.
    if (mayOverlap && !schedule.context.isService) addKills(schedule, endNs);
    // The step or its heal sets the clocks back, and a node that then restarts must not reissue a timestamp.
    // In a store with tiers, such a step may keep locks from expiring, so it occurs less often.
    const period = schedule.context.isTiered ? 6 : 2;
    if (mayOverlap && turn % period === period - 1 && limits.faultsAtOnce > LANES.clocks) {
      const step = schedule.find([isClockStep], 'all');
      schedule.addAlongside(step, durationNs, { lane: LANES.clocks, isOptional: true });
    }
    schedule.atNs = endNs;
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.some(({ links }) => (links?.noiseResets ?? 0) > 0),
};

function addKills(schedule: ScenarioSchedule, endNs: number): void {
  const { context, random, atNs: startNs } = schedule;
  const shapes = context.roles.map(({ name }) => `role=${name}`);
  const first = context.turn * KILLS_PER_TURN;
  for (let i = 0; i < KILLS_PER_TURN; i++) {
    const atNs = startNs + (i + 0.4 + 0.3 * random.float()) * KILL_INTERVAL_NS;
    const durationNs = drawLogUniform(KILL_NS, random);
    const fault = schedule.find([isKill], shapes[(first + i) % shapes.length] ?? 'one', 'one');
    const details = {
      atNs,
      lane: LANES.kills,
      on: 'write',
      waitNs: SECOND,
      isOptional: true,
    } as const;
    if (atNs + durationNs <= endNs) schedule.addAlongside(fault, durationNs, details);
  }
}
