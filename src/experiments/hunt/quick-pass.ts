import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { finishRound, type Round, type RoundRequest, ROUND_GAP_NS } from './rounds.ts';
import { type ScenarioMeans, ScenarioSchedule } from './scenarios/scenario.ts';
import { addStorageFault } from './scenarios/storage.ts';
import { type FaultPredicate, isKill, needsFilter } from './schedules.ts';
import type { Turns } from './turns.ts';
import { type DrawableFault, isPartition } from '../../plan/faults/drawable-faults.ts';

export const QUICK_ROUND = 'quick-pass';
const OWN_ROUND = 3;
const CRASH_NS = 200 * MILLISECOND;
const FAULT_NS_MAX = SECOND;
const GAP_NS = 200 * MILLISECOND;
/** A fault waits this long for the store to serve again after the previous one. */
const RECOVERY_NS_MAX = 20 * SECOND;
/** Replicas hide a loss on one node, so the faults that can lose data strike all nodes if they may. */
const SHAPES = {
  ofData: ['short-write-all', 'short-write', 'all', 'one'],
  ofOthers: ['one', 'all'],
};

/** These faults take effect and heal at once, so they need no rounds of their own. */
const isInstant: FaultPredicate = ({ requires }) =>
  requires === 'links' || requires === 'processes';

/**
 * A trial needs the evidence of its first round, which kills and partitions show most reliably.
 * Faults below `OWN_ROUND` share the round of their rank.
 */
function rank(fault: DrawableFault): number {
  if (fault.isBeforeLoad === true) return 0;
  return isKill(fault) || isPartition(fault) ? 1 : isInstant(fault) ? 2 : OWN_ROUND;
}

/** Returns one shape of each kind that has had no turn, the cheapest first. */
export function listUntriedKinds(
  { faults }: ScenarioMeans,
  turns: Turns,
  isOwn: FaultPredicate,
): readonly DrawableFault[] {
  const untried = faults.filter((one) => isOwn(one) && turns.count(['faults', one.kind]) === 0);
  const chosen = [...Map.groupBy(untried, ({ kind }) => kind).values()].flatMap((shapes) => {
    const losesData = shapes.some((one) => isKill(one) || needsFilter(one));
    const names = SHAPES[losesData ? 'ofData' : 'ofOthers'];
    const preferred = names.flatMap((name) => shapes.filter(({ shape }) => shape === name));
    return preferred[0] ?? shapes.slice(0, 1);
  });
  return chosen.toSorted((a, b) => rank(a) - rank(b));
}

/** Injects each of the faults once, one after the other, as far as the time allows. */
export function drawQuickRounds(
  faults: readonly DrawableFault[],
  request: RoundRequest,
): readonly Round[] {
  const { context, random } = request;
  const rounds: Round[] = [];
  let usedNs = 0;
  // Faults that must never overlap form a sequence, which has no rounds.
  const findRound = (one: DrawableFault): number | string =>
    !context.mayOverlap ? 0 : rank(one) < OWN_ROUND ? rank(one) : one.kind;
  for (const group of Map.groupBy(faults, findRound).values()) {
    if (rounds.length > 0 && usedNs + context.limits.unitNs > context.limits.endNs) break;
    const schedule = new ScenarioSchedule({ ...context, turn: 0 }, random);
    for (const fault of group) if (schedule.hasTime()) addFault(schedule, fault);
    const round = finishRound(schedule, schedule.faults);
    rounds.push({ ...round, name: QUICK_ROUND, load: 'open' });
    usedNs += round.lengthNs + ROUND_GAP_NS;
  }
  return rounds;
}

function addFault(schedule: ScenarioSchedule, fault: DrawableFault): void {
  if (needsFilter(fault)) return addStorageFault(schedule, fault);
  const { kind, shape } = fault;
  const { limits } = schedule.context;
  const durationNs = isKill(fault) ? CRASH_NS : Math.min(FAULT_NS_MAX, limits.unitNs);
  schedule.addAfterWrite({ kind, shape }, durationNs, RECOVERY_NS_MAX);
  schedule.atNs += GAP_NS;
}
