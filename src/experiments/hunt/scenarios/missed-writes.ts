import { MILLISECOND } from '../../../lib/duration.ts';
import { type FaultPredicate, isCustom, isKill, isPause } from '../schedules.ts';
import {
  type FaultChoice,
  findMissingIsolation,
  type HuntScenario,
  type ScenarioSchedule,
} from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const FAULT_NS_MIN = 600 * MILLISECOND;
/** The second node fails this long before the first one returns, so that the two never exchange data. */
const LEAD_NS = 30 * MILLISECOND;
const OPERATION_NS = 100 * MILLISECOND;
const DELAY_NS = 200 * MILLISECOND;
const LANES = { operation: 1, second: 2 };
/** The operation starts at these shares of the absence in turn: as the node returns, and while it is away. */
const OPERATION_TIMES = [1, 0.6];

const isWipe: FaultPredicate = ({ effects }) =>
  effects.includes('deletes-data') && !effects.includes('needs-healthy-cluster');
const isOperation: FaultPredicate = (fault) =>
  isCustom(fault) || isWipe(fault) || fault.effects.includes('changes-members');

/**
 * A node misses writes, an operation of the store or a wipe follows, and another node is slow or absent
 * when the first returns. A repair, a handover or a read must then not rely on the outdated node.
 * The scenario needs no roles, so it takes the nodes in turn.
 */
export const missedWrites: HuntScenario = {
  name: 'missed-writes',
  load: 'open',
  runsAlone: true,
  findMissingMeans(means) {
    if (means.replaceableNodes.length < 2) return 'three nodes';
    return (
      findMissingIsolation(means, 'one') ?? (means.mayOverlap ? undefined : 'overlapping faults')
    );
  },
  draw(schedule) {
    const { replaceableNodes, hasLeader, turn } = schedule.context;
    const steps = (hasLeader ? 1 : 2) * replaceableNodes.length;
    for (let i = 0; i < steps && schedule.hasTime(); i++) addStep(schedule, turn * steps + i);
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.some(
      (first) =>
        (first.otherWrites ?? 0) > 0 &&
        faults.some(
          ({ victims, startedNs, healedNs }) =>
            !victims.some((node) => first.victims.includes(node)) &&
            startedNs > first.startedNs &&
            startedNs < first.healedNs + FAULT_NS_MIN &&
            healedNs > first.healedNs,
        ),
    ),
};

function addStep(schedule: ScenarioSchedule, step: number): void {
  const { context, random } = schedule;
  const { replaceableNodes: nodes, faults, delayKind, hasLeader, limits } = context;
  const outdated = nodes.slice(step % nodes.length).slice(0, 1);
  const [second, third] = random.shuffle(nodes.filter((node) => !outdated.includes(node)));
  const durationNs = Math.max(FAULT_NS_MIN, (hasLeader ? 2 : 0.8) * limits.unitNs);
  const drawIsolation = (): FaultChoice | undefined =>
    schedule.find(
      [random.pick([isPartition, isPartition, isKill, isPause]), isPartition, isKill, isPause],
      'one',
    );
  const [first, startNs] = [drawIsolation(), schedule.atNs];
  schedule.add(first && { ...first, victims: outdated }, durationNs);
  const operations = faults.filter((one) => isOperation(one) && !one.hitsLeader);
  if (operations.length > 0) {
    const operation = random.pick(operations);
    const share =
      OPERATION_TIMES[Math.floor(step / nodes.length + step) % OPERATION_TIMES.length] ?? 1;
    const victims = isWipe(operation) && third !== undefined ? { victims: [third] } : {};
    const details = { atNs: startNs + share * durationNs, lane: LANES.operation, isOptional: true };
    schedule.addAlongside(
      { kind: operation.kind, shape: operation.shape, ...victims },
      OPERATION_NS,
      details,
    );
  }
  const isSlow = delayKind !== undefined && random.pick([true, false]);
  const other = isSlow ? { kind: delayKind, shape: 'one' } : drawIsolation();
  schedule.addAlongside(other && second && { ...other, victims: [second] }, durationNs, {
    atNs: schedule.atNs - LEAD_NS,
    lane: LANES.second,
    isOptional: true,
    ...(isSlow && { delayNs: DELAY_NS }),
  });
  schedule.atNs += 1.5 * durationNs;
}
