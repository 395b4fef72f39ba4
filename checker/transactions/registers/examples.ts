import { type Anomaly, byWorth, type Step } from '../anomaly.ts';
import type { Context } from '../context.ts';
import { describeCycle } from '../describe-cycle.ts';
import type { StepOf } from '../find-cycles.ts';
import { classOf, mildnessOf } from '../names.ts';
import type { Cycle } from '../search/problem.ts';
import { toProof } from '../search/proof.ts';
import { Meter, type Task } from '../task.ts';
import { CycleVerifier } from '../verify-cycle.ts';

/** Only proofs with at most this many cycles are rearranged to find a clearer form. */
const TURNED_CYCLES_MAX = 10;
/** The number of steps after which no further proof is examined. */
const STEPS_MAX = 5_000_000;

/** Selects, from several proofs against one level, the clearest and those with a common name. */
export function* examplesOf(
  { budget, history }: Context,
  proofs: readonly Cycle[],
  stepOf: StepOf,
): Task<readonly Anomaly[]> {
  const meter = new Meter();
  const verifier = new CycleVerifier(history, meter);
  const all: Anomaly[] = [];
  for (const proof of proofs) {
    const { steps, cycles } = yield* toProof(proof, stepOf, meter);
    const anomaly = yield* describeCycle(history, steps, meter);
    all.push(anomaly);
    if (budget.isOver) break;
    for (const other of showsItsClass(anomaly) || cycles > TURNED_CYCLES_MAX ? [] : turned(steps)) {
      if ((yield* verifier.verify(other)) !== undefined) continue;
      all.push(yield* describeCycle(history, other, meter));
    }
    if (meter.steps > STEPS_MAX) break;
  }
  const clear = all.filter(showsItsClass);
  return (clear.length > 0 ? clear : all)
    .toSorted(byWorth)
    .filter(({ knownAs }, i) => i === 0 || knownAs !== undefined);
}

function showsItsClass({ name, cycle = [] }: Anomaly): boolean {
  return mildnessOf(classOf(cycle)) === mildnessOf(name);
}

/**
 * Yields the inverted proofs. Both orders of two writes create a cycle, so either cycle can be the
 * main one, with the other as its justification.
 */
function* turned(cycle: readonly Step[]): Generator<readonly Step[]> {
  for (const [i, step] of cycle.entries()) {
    if (!('otherwise' in step) || step.otherwise === undefined) continue;
    const otherwise = cycle.with(i, { ...step, otherwise: undefined });
    const isOpposite = (its: Step): boolean =>
      'after' in its &&
      its.key === step.key &&
      its.before === step.after &&
      its.after === step.before;
    yield step.otherwise.map((its) => (isOpposite(its) ? { ...its, otherwise } : its));
  }
}
