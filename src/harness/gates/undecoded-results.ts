/**
 * A response that the client cannot decode may be a damaged value or an error page. Gong cannot accuse
 * the store, but such reads hide exactly what the run looks for.
 */
import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { isDecodingError } from '../../contracts/damaged-results.ts';
import type { GateResult } from './result.ts';

/** A few responses may have been cut short by a broken connection. */
const UNDECODED_RESULTS_MIN = 10;
const ADVICE =
  'they may be damaged values, so check the status first, and decode with decodeValue of gong/target';

/** Counts the operations that fail to decode their response while no fault explains an error page. */
export class UndecodedResults {
  #count = 0;
  #lastError = '';

  record(error: string): void {
    if (!isDecodingError(error)) return;
    this.#count++;
    this.#lastError = error;
  }

  gates(): readonly GateResult[] {
    if (this.#count < UNDECODED_RESULTS_MIN) return [];
    const sentence = `expected the client to decode the responses, but it failed on ${this.#count} outside faults (last error: ${this.#lastError}): ${ADVICE}`;
    return [{ gate: 'decoded-results', sentence }];
  }
}

/** Returns a note for a run with many such errors in any phase. */
export function describeUndecodedResults(counts: OperationCounts | undefined): readonly string[] {
  const kinds = counts?.errorKinds.filter(({ kind }) => isDecodingError(kind)) ?? [];
  if (kinds.reduce((sum, { count }) => sum + count, 0) < UNDECODED_RESULTS_MIN) return [];
  return [`the client failed to decode many responses, which were not checked: ${ADVICE}`];
}
