import { ColumnPairing } from '../history/column-pairing.ts';
import { completionsOf, type Completions } from './completions.ts';
import { orderEvents, type EventOrder } from './event-order.ts';
import { EdnColumnReader } from './edn/edn-columns.ts';
import {
  finishColumnReading,
  toColumnError,
  type ColumnError,
  type ColumnReader,
  type ColumnResult,
} from './column-result.ts';
import type { HistoryReader } from './history-reader.ts';
import { openHistory, type FormatName, type ReadOptions } from './formats.ts';
import type { TimeOriginAndUnit } from './timestamps.ts';
import { JsonColumnReader } from './json/json-columns.ts';
import { HistoryScanner, type ScanOptions } from './json/scan.ts';
import { CsvColumnReader } from './csv/table-columns.ts';

/** Opens a streaming reader that parses a history file of any format into columns. */
export function openColumns(
  format: FormatName,
  reading: ReadOptions,
  options: ScanOptions = {},
): ColumnReader {
  if (format === 'jsonl' && canUseStrictReader(reading)) return new NativeColumnReader(options);
  if (reading.mapping === undefined && (format === 'json' || format === 'jsonl')) {
    return new JsonColumnReader(format, reading, options);
  }
  if (format === 'edn' && reading.mapping === undefined)
    return new EdnColumnReader(reading, options);
  const isOfObjects = (reading.initial ?? null) === null;
  if (format === 'csv' && isOfObjects && completionsOf(format, reading) === undefined)
    return new CsvColumnReader(reading, options);
  return new ForeignColumnReader(format, reading, options);
}

/** Whether the options leave Gong's format as it is defined, so that its strict reader applies. */
export function canUseStrictReader(reading: ReadOptions): boolean {
  const { isAnswerApart: _, ...others } = reading;
  return Object.values(others).every((value) => value === undefined || value === false);
}

/** Gong's runs count nanoseconds from the start of the run. */
const NATIVE_FORMAT_CLOCK: TimeOriginAndUnit = { zeroNs: 0n, nsPerUnit: 1, isTold: true };

class NativeColumnReader implements ColumnReader {
  readonly #scanner: HistoryScanner;

  constructor(options: ScanOptions) {
    this.#scanner = new HistoryScanner({ ...options, refusesAliases: true });
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    return this.#scanner.push(chunk);
  }

  finish(): ColumnResult {
    const scanned = this.#scanner.finish();
    if (!scanned.ok) return scanned;
    const history = {
      lines: undefined,
      ...scanned.history,
      remarks: [],
      clock: NATIVE_FORMAT_CLOCK,
    };
    return {
      ok: true,
      history: orderEvents(history, { infoPositions: this.#scanner.infoPositions }),
    };
  }
}

class ForeignColumnReader implements ColumnReader {
  readonly #completions: Completions | undefined;
  readonly #pairing: ColumnPairing;
  readonly #reader: HistoryReader;
  readonly #order: EventOrder | undefined;

  constructor(format: FormatName, reading: ReadOptions, { isShared = false }: ScanOptions) {
    this.#completions = completionsOf(format, reading);
    this.#pairing = new ColumnPairing(isShared, 0, this.#completions);
    this.#reader = openHistory(format, reading, this.#pairing, isShared);
    this.#order = reading.order;
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    return toColumnError(this.#reader.push(chunk));
  }

  finish(isWhole?: boolean): ColumnResult {
    return finishColumnReading(this.#reader, this.#pairing, {
      isWhole,
      completions: this.#completions,
      order: this.#order,
    });
  }
}
