import { requireBytes } from '../assert.ts';
import { openColumns } from '../format/column-reader.ts';
import { detectFormat } from '../format/formats.ts';
import { FastTransactionReader } from './fast-reader.ts';
import { convertColumns } from './from-columns.ts';
import type { TransactionError } from './history.ts';
import { type HistoryWithVersionArray, withVersionArray } from './versions.ts';

type HistoryParseResult =
  | { readonly ok: true; readonly history: HistoryWithVersionArray; readonly isTorn: boolean }
  | { readonly ok: false; readonly error: TransactionError };

/** The format is detected from this many bytes. */
const FORMAT_SNIFF_BYTES = 1 << 16;

/**
 * Reads transactions on lists or on registers, chunk by chunk. It supports JSON and EDN events,
 * such as `{:type :ok, :process 1, :value [[:append :x 1] [:r :x
 * [1]]]}`, and the other formats of `openColumns`. It keeps a copy of the input until `finish`, in
 * case the fast path declines it.
 */
export class TransactionReader {
  #fast: FastTransactionReader | undefined = new FastTransactionReader();
  #chunks: Uint8Array[] = [];
  /** The values that were appended or written. Complete after `finish`. */
  appended: readonly number[] = [];

  /** True as long as the fast path has handled all input. */
  get isPlain(): boolean {
    return this.#fast !== undefined;
  }

  /** Reads a chunk. No chunk may follow an error. Some errors are reported only by `finish`. */
  push(chunk: Uint8Array): TransactionError | undefined {
    requireBytes(chunk);
    this.#chunks.push(new Uint8Array(chunk));
    if (this.#fast === undefined || this.#fast.push(chunk)) return undefined;
    this.#fast = undefined;
    const read = this.#readWithGeneralReader(false);
    return read.ok ? undefined : read.error;
  }

  /** Returns the history. Call it once, after the last chunk. */
  finish(): HistoryParseResult {
    const history = this.#fast?.finish();
    if (history === undefined) this.#fast = undefined;
    const result: HistoryParseResult =
      history === undefined
        ? this.#readWithGeneralReader(true)
        : { ok: true, history: withVersionArray(history), isTorn: false };
    this.#chunks = [];
    if (result.ok) this.appended = result.history.appended;
    return result;
  }

  /** @param isComplete - false if more input may follow */
  #readWithGeneralReader(isComplete: boolean): HistoryParseResult {
    const decoder = new TextDecoder();
    let head = '';
    for (const chunk of this.#chunks) {
      if (head.length >= FORMAT_SNIFF_BYTES) break;
      head += decoder.decode(chunk.subarray(0, FORMAT_SNIFF_BYTES), { stream: true });
    }
    const reading = { nil: 'absent', isTransactional: true, isIndependent: 'auto' } as const;
    const reader = openColumns(detectFormat(head) ?? 'edn', reading);
    for (const chunk of this.#chunks) {
      const error = reader.push(chunk);
      if (error !== undefined) return { ok: false, error };
    }
    const read = reader.finish(isComplete);
    if (!read.ok) return read;
    const history = convertColumns(read.history);
    if ('message' in history) return { ok: false, error: history };
    return { ok: true, history: withVersionArray(history), isTorn: read.history.torn };
  }
}
