import { ColumnPairing } from '../../history/column-pairing.ts';
import type { ColumnError, ColumnReader, ColumnResult } from '../column-result.ts';
import { completionsOf, type Completions } from '../completions.ts';
import { openCsvPipeline, type CsvPipeline, type ReadOptions } from '../formats.ts';
import { UNKNOWN } from '../json/json-bytes.ts';
import { FastPathLines } from '../fast-path-lines.ts';
import { FastPathRows } from './fast-path-rows.ts';
import type { ScanOptions } from '../json/scan.ts';

/**
 * Reads CSV into columns. Simple rows are converted from bytes to numbers without intermediate
 * strings or objects. All other rows, including invalid ones, go to the general reader.
 */
export class CsvColumnReader implements ColumnReader {
  readonly #completions: Completions | undefined;
  readonly #pairing: ColumnPairing;
  readonly #pipeline: CsvPipeline;
  readonly #options: ReadOptions;
  readonly #lines: FastPathLines;
  /** Created once the header has been read. */
  #rows: FastPathRows | undefined;
  /** False if all rows need the general reader. */
  #canUseFastPath: boolean | undefined;

  /** @param options - must not set an initial value */
  constructor(options: ReadOptions, { isShared = false }: ScanOptions) {
    this.#options = options;
    this.#completions = completionsOf('csv', options);
    this.#pairing = new ColumnPairing(isShared, 0, this.#completions);
    this.#pipeline = openCsvPipeline(options, this.#pairing, isShared);
    this.#lines = new FastPathLines(this.#pipeline.reader, (bytes, at) =>
      this.#parseRow(bytes, at),
    );
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    return this.#lines.push(chunk);
  }

  finish(isWhole?: boolean): ColumnResult {
    const options = { isWhole, completions: this.#completions, order: this.#options.order };
    return this.#lines.finish(this.#pairing, options);
  }

  #parseRow(bytes: Uint8Array, at: number): number {
    const { layout } = this.#pipeline.table;
    if (layout === undefined) return UNKNOWN;
    const { operations } = this.#pipeline;
    this.#canUseFastPath ??=
      operations.hasPlainValues && !operations.mayIgnoreFields && !operations.shape.isTransactional;
    if (!this.#canUseFastPath) return UNKNOWN;
    this.#rows ??= new FastPathRows(
      layout,
      this.#pipeline,
      this.#pairing,
      this.#options.nil !== 'unknown',
    );
    return this.#rows.take(bytes, at);
  }
}
