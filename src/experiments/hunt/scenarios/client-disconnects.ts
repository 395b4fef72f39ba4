import { SECOND } from '../../../lib/duration.ts';
import { isDisconnect } from '../schedules.ts';
import { findFault, type HuntScenario } from './scenario.ts';

const TURN_NS = 4 * SECOND;
/** At a low chance, a later operation more often observes a key before another abandoned write hides its state. */
const PROBABILITIES = [0.12, 0.04, 0.25];

/** Clients disconnect within their requests, or while a node works on them. */
export const clientDisconnects: HuntScenario = {
  name: 'client-disconnects',
  load: 'writes',
  isRepeated: true,
  findMissingMeans: (means) =>
    findFault(means, [isDisconnect], 'all') ? undefined : 'disconnects of the clients',
  draw(schedule) {
    const { turn, limits } = schedule.context;
    const durationNs = Math.max(SECOND, Math.min(TURN_NS, limits.endNs - schedule.atNs));
    const probability = PROBABILITIES[turn % PROBABILITIES.length];
    schedule.add(schedule.find([isDisconnect], 'all'), durationNs, { probability });
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.length > 0,
};
