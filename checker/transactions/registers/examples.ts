import { type Anomaly, byWorth, type Step } from '../anomaly.ts';
import type { TransactionHistory } from '../history.ts';
import { classify, mildnessOf } from '../names.ts';
import { cyclesOf } from '../search/levels.ts';
import type { Cycle } from '../search/problem.ts';
import { tellCycle } from '../tell-cycle.ts';
import { verifyCycle } from '../verify-cycle.ts';
import { stepsOf } from './steps.ts';

/** Larger proofs are told as the search found them. */
const TURNED_CYCLES_MAX = 10;

/** Of several proofs against one level: the clearest, and those that have an everyday name. */
export function examplesOf(
  history: TransactionHistory,
  proofs: readonly Cycle[],
): readonly Anomaly[] {
  const told = proofs.flatMap((proof) => {
    const steps = stepsOf(history, proof);
    const anomaly = tellCycle(history, steps);
    if (showsItsClass(anomaly) || cyclesOf(proof).size > TURNED_CYCLES_MAX) return [anomaly];
    const others = turned(steps).filter((its) => verifyCycle(history, its) === undefined);
    return [anomaly, ...others.map((its) => tellCycle(history, its))];
  });
  return (told.some(showsItsClass) ? told.filter(showsItsClass) : told)
    .toSorted(byWorth)
    .filter(({ knownAs }, i) => i === 0 || knownAs !== undefined);
}

function showsItsClass({ name, cycle = [] }: Anomaly): boolean {
  return mildnessOf(classify([cycle]).name) === mildnessOf(name);
}

/** Both orders of two writes close a cycle, so either can be told first, with the other as its reason. */
function turned(cycle: readonly Step[]): readonly (readonly Step[])[] {
  return cycle.flatMap((step, i) => {
    if (!('otherwise' in step) || step.otherwise === undefined) return [];
    const otherwise = cycle.with(i, { ...step, otherwise: undefined });
    const isOpposite = (its: Step): boolean =>
      'after' in its &&
      its.key === step.key &&
      its.before === step.after &&
      its.after === step.before;
    return [step.otherwise.map((its) => (isOpposite(its) ? { ...its, otherwise } : its))];
  });
}
