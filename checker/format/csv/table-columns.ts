import { ColumnPairing } from '../../history/column-pairing.ts';
import type { ColumnReader } from '../column-result.ts';
import { completionsOf } from '../completions.ts';
import { openCsvPipeline, type ReadOptions } from '../formats.ts';
import { NEEDS_GENERAL_PARSER } from '../json/json-bytes.ts';
import { FastPathLineReader } from '../fast-path-lines.ts';
import { FastPathRowParser } from './fast-path-rows.ts';
import type { ScanOptions } from '../json/scan.ts';

/**
 * Reads CSV into columns. Simple rows are converted from bytes to numbers without intermediate
 * strings or objects. All other rows, including invalid ones, go to the general reader.
 *
 * @param options - must not set an initial value
 */
export function openCsvColumns(
  options: ReadOptions,
  { isShared = false, observer }: ScanOptions,
): ColumnReader {
  const { order, nil } = options;
  const completions = completionsOf('csv', options);
  const pairing = new ColumnPairing(isShared, 0, completions);
  const pipeline = openCsvPipeline(options, pairing, isShared);
  const { reader, table, operations } = pipeline;
  reader.observer = observer;
  // Both are set once the header has been read.
  let canUseFastPath: boolean | undefined;
  let rows: FastPathRowParser | undefined;
  return new FastPathLineReader(reader, pairing, { completions, order }, (bytes, at) => {
    const { layout } = table;
    if (layout === undefined) return NEEDS_GENERAL_PARSER;
    canUseFastPath ??=
      operations.hasUnwrappedValues &&
      !operations.hasShadowedValueFields &&
      !operations.hasMixedUnits &&
      !operations.shape.isTransactional;
    if (!canUseFastPath) return NEEDS_GENERAL_PARSER;
    rows ??= new FastPathRowParser(layout, pipeline, pairing, nil !== 'unknown');
    return rows.parseRow(bytes, at);
  });
}
