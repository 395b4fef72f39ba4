import { type Anomaly, compareAnomalyExamples, type Step } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import { describeCycle } from '../describe-cycle.ts';
import { classifyCycle, anomalySortRank } from '../names.ts';
import type { ClaimedEdgeCycle } from '../search/problem.ts';
import { buildRefutationProof, type ProofContext } from '../search/proof.ts';
import { WorkMeter, type Task } from '../task.ts';
import { CycleVerifier } from '../verify-cycle.ts';

/** Only proofs with at most this many cycles are rearranged to find a clearer form. */
const INVERTED_PROOF_CYCLES_MAX = 10;
/** The number of steps after which no further proof is examined. */
const PROOF_SELECTION_STEPS_MAX = 5_000_000;

/** Selects, from several proofs against one level, the clearest and those with a common name. */
export function* selectClearestProofs(
  { budget, history }: CheckContext,
  proofs: readonly ClaimedEdgeCycle[],
  proofContext: ProofContext,
): Task<readonly Anomaly[]> {
  const meter = new WorkMeter();
  const verifier = new CycleVerifier(history, meter);
  const all: Anomaly[] = [];
  for (const proof of proofs) {
    const { steps, cycles } = yield* buildRefutationProof(proof, proofContext, meter);
    const anomaly = yield* describeCycle(history, steps, meter);
    all.push(anomaly);
    if (budget.isOver) break;
    const shouldInvert = !cycleMatchesAnomalyName(anomaly) && cycles <= INVERTED_PROOF_CYCLES_MAX;
    for (const other of shouldInvert ? enumerateInvertedProofs(steps) : []) {
      if ((yield* verifier.findInvalidEdge(other)) !== undefined) continue;
      all.push(yield* describeCycle(history, other, meter));
    }
    if (meter.steps > PROOF_SELECTION_STEPS_MAX) break;
  }
  const clear = all.filter(cycleMatchesAnomalyName);
  return (clear.length > 0 ? clear : all)
    .toSorted(compareAnomalyExamples)
    .filter(({ knownAs }, i) => i === 0 || knownAs !== undefined);
}

function cycleMatchesAnomalyName({ name, cycle = [] }: Anomaly): boolean {
  return anomalySortRank(classifyCycle(cycle)) === anomalySortRank(name);
}

/**
 * Yields the inverted proofs. Both orders of two writes create a cycle, so either cycle can be the
 * main one, with the other as its justification.
 */
function* enumerateInvertedProofs(cycle: readonly Step[]): Generator<readonly Step[]> {
  for (const [i, step] of cycle.entries()) {
    if (!('otherwise' in step) || step.otherwise === undefined) continue;
    const otherwise = cycle.with(i, { ...step, otherwise: undefined });
    const isOpposite = (edge: Step): boolean =>
      'after' in edge &&
      edge.key === step.key &&
      edge.before === step.after &&
      edge.after === step.before;
    yield step.otherwise.map((edge) => (isOpposite(edge) ? { ...edge, otherwise } : edge));
  }
}
