import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { drawLogUniform } from '../schedules.ts';
import type { HuntScenario } from './scenario.ts';

/**
 * The first turn of each sender. A node without peers often coordinates periodic work, such as a
 * rebalancing, which must fall into its turn. The others must still commit before their locks expire.
 */
const TURNS = {
  ofSingleNode: { durationNs: 7 * SECOND, delayNs: 200 * MILLISECOND },
  ofOthers: { durationNs: 4 * SECOND, delayNs: 100 * MILLISECOND },
};
/** A read on fast links fits several times into these delays, and a delay into ordinary timeouts. */
const DELAY_NS = { min: 20 * MILLISECOND, max: 400 * MILLISECOND };
/** The fault that keeps the writes from the reader must not slow it down. */
const READER_DELAY_NS = MILLISECOND;
const LANES = { slow: 0, reader: 1 };

/**
 * One frontend gets only reads, so no refused write corrects what it has cached. The requests of one
 * other node after another are slow, so the reads fall between the steps of commits and moves.
 */
export const readingFrontend: HuntScenario = {
  name: 'reading-frontend',
  load: 'any',
  isPatient: true,
  findMissingMeans({ isTiered, servingNodes, delayKind, mayOverlap }) {
    if (!isTiered || servingNodes.length < 2) return 'two frontends and no leader';
    if (delayKind === undefined) return 'slow links';
    return mayOverlap ? undefined : 'overlapping faults';
  },
  draw(schedule) {
    const { delayKind: kind = '', servingNodes, backends, roles } = schedule.context;
    const [reader, writer] = schedule.random.shuffle(servingNodes);
    const startNs = schedule.atNs;
    const senders = [writer, ...backends];
    for (const sender of schedule.isVariation ? schedule.random.shuffle(senders) : senders) {
      if (!schedule.hasTime()) break;
      const isSingle = roles.some(({ name, nodes }) => name === sender && nodes === 1);
      const { durationNs, delayNs: firstNs } = TURNS[isSingle ? 'ofSingleNode' : 'ofOthers'];
      const delayNs = schedule.isVariation ? drawLogUniform(DELAY_NS, schedule.random) : firstNs;
      // The nodes of a role may only answer requests.
      const details = { lane: LANES.slow, delayNs, isOptional: true };
      schedule.add({ kind, shape: `sender=${sender}` }, durationNs, details);
    }
    schedule.addAlongside({ kind, shape: `sender=${reader}` }, schedule.atNs - startNs, {
      atNs: startNs,
      lane: LANES.reader,
      delayNs: READER_DELAY_NS,
      onlyReads: true,
    });
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.length > 1 && faults.some(({ onlyReads }) => onlyReads),
};
