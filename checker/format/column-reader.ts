import { ColumnPairing } from '../history/column-pairing.ts';
import { completionsOf } from './completions.ts';
import { EdnFastPath } from './edn/edn-columns.ts';
import {
  finishColumnReading,
  toColumnError,
  type ColumnReader,
  orderEvents,
} from './column-result.ts';
import { openHistory, type FormatName, type ReadOptions } from './formats.ts';
import { changesResults } from './outputs/decoder.ts';
import type { TimeOriginAndUnit } from './timestamps.ts';
import { JsonFastPath } from './json/json-columns.ts';
import { HistoryScanner, type ScanOptions } from './json/scan.ts';
import { openCsvColumns } from './csv/table-columns.ts';

/** Opens a streaming reader that parses a history file of any format into columns. */
export function openColumns(
  format: FormatName,
  reading: ReadOptions,
  options: ScanOptions = {},
): ColumnReader {
  const { writeResults, mapping } = reading;
  if (writeResults === 'previous' || changesResults(mapping) || mapping?.skip !== undefined)
    return openGeneralReader(format, reading, options);
  if (format === 'jsonl' && canUseStrictReader(reading) && options.observer === undefined)
    return openStrictReader(options);
  if (reading.mapping === undefined && (format === 'json' || format === 'jsonl')) {
    return new JsonFastPath(format, reading, options).columnReader;
  }
  if (format === 'edn' && reading.mapping === undefined)
    return new EdnFastPath(reading, options).columnReader;
  const isOfObjects = (reading.initial ?? null) === null;
  if (format === 'csv' && isOfObjects && completionsOf(format, reading) === undefined)
    return openCsvColumns(reading, options);
  return openGeneralReader(format, reading, options);
}

/** Whether the options leave Gong's format as it is defined, so that its strict reader applies. */
export function canUseStrictReader(reading: ReadOptions): boolean {
  const { isAnswerApart: _, writeResults, ...others } = reading;
  if (writeResults === 'previous') return false;
  return Object.values(others).every((value) => value === undefined || value === false);
}

/** Gong's runs count nanoseconds from the start of the run. */
const NATIVE_TIME_BASE: TimeOriginAndUnit = { zeroNs: 0n, nsPerUnit: 1, isTold: true };

function openStrictReader(options: ScanOptions): ColumnReader {
  const scanner = new HistoryScanner({ ...options, refusesAliases: true });
  return {
    push: (chunk) => scanner.push(chunk),
    finish() {
      const scanned = scanner.finish();
      if (!scanned.ok) return scanned;
      const history = {
        lines: undefined,
        ...scanned.history,
        remarks: scanner.ledger.remarks,
        fields: scanner.ledger.report,
        clock: NATIVE_TIME_BASE,
      };
      return { ok: true, history: orderEvents(history, { infoPositions: scanner.infoPositions }) };
    },
  };
}

/** Opens a reader without a fast path. */
export function openGeneralReader(
  format: FormatName,
  reading: ReadOptions,
  { isShared = false, observer }: ScanOptions,
): ColumnReader {
  const completions = completionsOf(format, reading);
  const pairing = new ColumnPairing(isShared, 0, completions);
  const reader = openHistory(format, reading, pairing, isShared);
  reader.observer = observer;
  const options = { completions, order: reading.order };
  return {
    push: (chunk) => toColumnError(reader.push(chunk)),
    finish: (isWhole) => finishColumnReading(reader, pairing, options, isWhole),
  };
}
