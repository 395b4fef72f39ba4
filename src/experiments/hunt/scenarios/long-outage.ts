import { SECOND } from '../../../lib/duration.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';
import { drawLogUniform, isKill, isPause } from '../schedules.ts';
import { findFault, type HuntScenario } from './scenario.ts';

/** These times outlast the usual timeouts and retry budgets, which do not depend on an election. */
const FIRST_OUTAGE_NS = 4.5 * SECOND;
const OUTAGE_NS = { min: 2.5 * SECOND, max: 8 * SECOND };
const RECOVERY_NS_MAX = 20 * SECOND;
/** A pause comes first, because its victim later performs the requests that its peers have given up. */
const KINDS = [isPause, isPartition, isKill];

/** A node is away until its peers have given up, and the clients wait for their responses. */
export const longOutage: HuntScenario = {
  name: 'long-outage',
  load: 'any',
  isPatient: true,
  findMissingMeans(means) {
    if (!means.startsNodes) return 'nodes that Gong starts';
    return findFault(means, KINDS, 'one', 'leader', 'all')
      ? undefined
      : 'a pause, partition or kill';
  },
  draw(schedule) {
    const { isVariation, random } = schedule;
    const kinds = isVariation ? random.shuffle(KINDS) : KINDS;
    const fault = schedule.find(kinds, schedule.vary('leader', 'one'), 'one', 'leader', 'all');
    const durationNs = isVariation ? drawLogUniform(OUTAGE_NS, random) : FIRST_OUTAGE_NS;
    schedule.addAfterWrite(fault, durationNs, RECOVERY_NS_MAX);
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.length > 0,
};
