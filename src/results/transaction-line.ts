import type { IsolationResult } from '../../checker/index.ts';
import type { FieldUsage } from '../../checker/internal.ts';
import type { CHECK_SCHEMA_VERSION } from './check-line.ts';
import type { IsolationCheckMode } from './interpretation.ts';

/**
 * One line of `gong check --json` for a transaction history. The common fields mean the same as for
 * other histories: transactions count as operations, and the history as one key.
 */
export interface TransactionVerdictJson extends IsolationResult {
  readonly schema: typeof CHECK_SCHEMA_VERSION;
  readonly file: string;
  readonly model: 'transactions';
  readonly interpretation?: IsolationCheckMode;
  readonly operations: number;
  readonly torn: boolean;
  /** The fields of the file that were read, and those that were ignored. */
  readonly fields?: FieldUsage;
  /** Notes on skipped input and on how ambiguous input was interpreted. */
  readonly remarks: readonly string[];
  readonly keys: {
    readonly total: 1;
    readonly valid: number;
    readonly invalid: number;
    readonly unknown: number;
  };
  readonly failures: readonly { readonly key: null; readonly sentence: string }[];
  readonly stale: { readonly total: 0; readonly worst: null };
  readonly unknown: readonly {
    readonly key: null;
    readonly reason: 'budget' | 'clocks' | 'tolerated';
  }[];
  readonly readNs: number;
  readonly elapsedNs: number;
  /** The part of `elapsedNs` spent verifying the dependency cycles. */
  readonly verifyNs: number;
}
