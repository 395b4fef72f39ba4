import type { IsolationResult } from '../../checker/index.ts';
import type { CHECK_SCHEMA } from './check-line.ts';
import type { IsolationInterpretation } from './interpretation.ts';

/**
 * `gong check --json` for a history of transactions. Its first fields mean the same as for other
 * histories, so that readers of those understand it: transactions count as operations, and the
 * history as one key.
 */
export interface TransactionJson extends IsolationResult {
  readonly schema: typeof CHECK_SCHEMA;
  readonly file: string;
  readonly model: 'transactions';
  readonly interpretation?: IsolationInterpretation;
  readonly operations: number;
  readonly torn: boolean;
  /** What was left out in reading, or taken in one of several ways. */
  readonly remarks: readonly string[];
  readonly keys: {
    readonly total: 1;
    readonly valid: number;
    readonly invalid: number;
    readonly unknown: number;
  };
  readonly failures: readonly { readonly key: null; readonly sentence: string }[];
  readonly stale: { readonly total: 0; readonly worst: null };
  readonly unknown: readonly { readonly key: null; readonly reason: 'budget' | 'clocks' }[];
  readonly readNs: number;
  readonly elapsedNs: number;
  /** Part of `elapsedNs`: the replay of the cycles that were found. */
  readonly verifyNs: number;
}
