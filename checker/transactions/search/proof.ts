import type { Step } from '../anomaly.ts';
import { mergeSessionEdges } from '../cycles.ts';
import { WRITE_WRITE } from '../edges.ts';
import type { EdgeCauseResolver } from '../find-cycles.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from '../task.ts';
import type { ClaimedEdgeCycle, WriteTable } from './problem.ts';
import { type TransactionHistory, writtenOrLastReadValue } from '../history.ts';

/** A refutation found by the search, as edges that `verifyCycle` can replay. */
export interface RefutationProof {
  readonly steps: readonly Step[];
  /** The number of cycles, including those that justify write orders. */
  readonly cycles: number;
}

/** The data that translates the edges of a search to operations. */
export interface ProofContext {
  readonly history: TransactionHistory;
  readonly writes: WriteTable;
  /** Finds the operations that cause an edge that depends on no claim. */
  readonly stepOf: EdgeCauseResolver;
}

/** @param rows - the history row of each transaction, if the search covered only a subgraph */
export function* buildRefutationProof(
  root: ClaimedEdgeCycle,
  { history, writes, stepOf }: ProofContext,
  meter: WorkMeter,
  rows?: readonly number[],
): Task<RefutationProof> {
  const converted = new Map<ClaimedEdgeCycle, Step[]>();
  const stepsOf = (cycle: ClaimedEdgeCycle): Step[] => {
    if (!converted.has(cycle)) converted.set(cycle, []);
    return converted.get(cycle) as Step[];
  };
  const valueOf = (write: number): number =>
    writtenOrLastReadValue(history, writes.row[write] as number) as number;
  const steps = stepsOf(root);
  // The loop also visits the cycles that it adds to the map.
  for (const [cycle, target] of converted) {
    for (const link of yield* mergeSessionEdges(cycle, meter)) {
      if (meter.chargeSteps(4 * HEAVY_STEP_COST)) yield;
      const { kind, claim } = link;
      const [from, to] = [rows?.[link.from] ?? link.from, rows?.[link.to] ?? link.to];
      if (claim === undefined) {
        target.push(yield* stepOf({ from, to, kind }));
        continue;
      }
      const key = history.key[writes.row[claim.first] as number] as number;
      const [before, after] = [valueOf(claim.first), valueOf(claim.second)];
      const type = kind === WRITE_WRITE ? 'write-write' : 'read-write';
      const otherwise = claim.otherwise && stepsOf(claim.otherwise);
      target.push({ type, from, to, key, before, after, otherwise });
    }
  }
  return { steps, cycles: converted.size };
}
