import { openColumns } from '../format/column-reader.ts';
import { detectFormat } from '../format/formats.ts';
import { FastTransactionReader } from './fast-reader.ts';
import { transactionsOf } from './from-columns.ts';
import type { TransactionHistory } from './history.ts';

/** Why a text is no history of transactions. */
export interface TransactionError {
  /** From 1. */
  readonly line: number;
  readonly message: string;
  /** For merged logs: the file that has the line. */
  readonly file?: string;
}

type Result =
  | { readonly ok: true; readonly history: TransactionHistory; readonly isTorn: boolean }
  | { readonly ok: false; readonly error: TransactionError };

/** The format is detected from this many bytes. */
const HEAD_BYTES = 1 << 16;

/**
 * Reads transactions on lists or on registers, piece by piece. It understands events as JSON and as
 * EDN, such as `{:type :ok, :process 1, :value [[:append :x 1] [:r :x [1]]]}`, and the other formats
 * of `openColumns`. It keeps a copy of the input until `finish`, for input that the fast path declines.
 */
export class TransactionReader {
  #fast: FastTransactionReader | undefined = new FastTransactionReader();
  #pieces: Uint8Array[] = [];
  /** The values that were appended or written. Complete after `finish`. */
  appended: readonly number[] = [];

  /** False once the input has needed the general reader. */
  get isPlain(): boolean {
    return this.#fast !== undefined;
  }

  /** @returns an error, after which nothing more may be pushed. Some errors show only in `finish` */
  push(piece: Uint8Array): TransactionError | undefined {
    this.#pieces.push(new Uint8Array(piece));
    if (this.#fast === undefined || this.#fast.push(piece)) return undefined;
    this.#fast = undefined;
    const read = this.#readGenerally(false);
    return read.ok ? undefined : read.error;
  }

  /** Call it once, after the last piece. */
  finish(): Result {
    const history = this.#fast?.finish();
    if (history === undefined) this.#fast = undefined;
    const result: Result =
      history === undefined ? this.#readGenerally(true) : { ok: true, history, isTorn: false };
    this.#pieces = [];
    if (result.ok) this.appended = result.history.appended;
    return result;
  }

  /** @param isWhole - false if more input may follow */
  #readGenerally(isWhole: boolean): Result {
    const decoder = new TextDecoder();
    let head = '';
    for (const piece of this.#pieces) {
      if (head.length >= HEAD_BYTES) break;
      head += decoder.decode(piece.subarray(0, HEAD_BYTES), { stream: true });
    }
    const reading = { nil: 'absent', isTransactional: true, isIndependent: 'auto' } as const;
    const reader = openColumns(detectFormat(head) ?? 'edn', reading);
    for (const piece of this.#pieces) {
      const error = reader.push(piece);
      if (error !== undefined) return { ok: false, error };
    }
    const read = reader.finish(isWhole);
    if (!read.ok) return read;
    const history = transactionsOf(read.history);
    if ('message' in history) return { ok: false, error: history };
    return { ok: true, history, isTorn: read.history.torn };
  }
}
