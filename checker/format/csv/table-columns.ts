import { ColumnPairing } from '../../history/column-pairing.ts';
import type { ColumnError, ColumnReader, ColumnResult } from '../column-result.ts';
import { completionsOf, type Completions } from '../completions.ts';
import { openTable, type OpenTable, type ReadOptions } from '../formats.ts';
import { UNKNOWN } from '../json/json-bytes.ts';
import { PlainLines } from '../plain-lines.ts';
import { PlainRows } from './plain-rows.ts';
import type { ScanOptions } from '../json/scan.ts';

/**
 * Reads CSV into columns. Simple rows are converted from bytes to numbers without intermediate
 * strings or objects. All other rows, including invalid ones, go to the general reader.
 */
export class TableColumns implements ColumnReader {
  readonly #completions: Completions | undefined;
  readonly #pairing: ColumnPairing;
  readonly #parts: OpenTable;
  readonly #options: ReadOptions;
  readonly #lines: PlainLines;
  /** Created once the header has been read. */
  #rows: PlainRows | undefined;
  /** False if all rows need the general reader. */
  #isPlain: boolean | undefined;

  /** @param options - must not set an initial value */
  constructor(options: ReadOptions, { isShared = false }: ScanOptions) {
    this.#options = options;
    this.#completions = completionsOf('csv', options);
    this.#pairing = new ColumnPairing(isShared, 0, this.#completions);
    this.#parts = openTable(options, this.#pairing, isShared);
    this.#lines = new PlainLines(this.#parts.reader, (bytes, at) => this.#row(bytes, at));
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    return this.#lines.push(chunk);
  }

  finish(isWhole?: boolean): ColumnResult {
    const options = { isWhole, completions: this.#completions, order: this.#options.order };
    return this.#lines.finish(this.#pairing, options);
  }

  #row(bytes: Uint8Array, at: number): number {
    const { layout } = this.#parts.table;
    if (layout === undefined) return UNKNOWN;
    const { operations } = this.#parts;
    this.#isPlain ??=
      operations.hasPlainValues && !operations.mayIgnoreFields && !operations.shape.isTransactional;
    if (!this.#isPlain) return UNKNOWN;
    this.#rows ??= new PlainRows(
      layout,
      this.#parts,
      this.#pairing,
      this.#options.nil !== 'unknown',
    );
    return this.#rows.take(bytes, at);
  }
}
