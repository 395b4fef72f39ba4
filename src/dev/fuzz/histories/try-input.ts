import {
  checkHistory,
  detectFormat,
  findMalformed,
  inferModel,
  openColumns,
  Table,
  unlikeOperations,
  type FormatName,
} from '../../../../checker/index.ts';

export type FuzzOutcome = 'refused' | 'no model' | 'judged';

const FORMAT_DETECTION_BYTES = 1 << 16;
/** Matches lines that contain an event, even a damaged one. */
const EVENT_LINE_PATTERN = /(?:^|[\s,:"])(?:invoke|ok|fail|info)(?:[\s,"]|$)/;

/**
 * Reads and checks bytes as `gong check` does.
 *
 * @param hasLines - whether each event is on its own line
 * @throws on a bug: an exception in the reader or checker, or events that are dropped without a
 *   warning
 */
export function checkFuzzedHistory(bytes: Uint8Array, hasLines: boolean): FuzzOutcome {
  const format: FormatName | undefined = detectFormat(
    new TextDecoder().decode(bytes.subarray(0, FORMAT_DETECTION_BYTES)),
  );
  if (format === undefined) return 'refused';
  const reader = openColumns(format, {});
  const middle = bytes.length >>> 1;
  const error = reader.push(bytes.subarray(0, middle)) ?? reader.push(bytes.subarray(middle));
  if (error !== undefined) return assertCleanErrorMessage(error.message);
  const result = reader.finish();
  if (!result.ok) return assertCleanErrorMessage(result.error.message);
  const { columns, events, torn, remarks } = result.history;
  if (hasLines && remarks.length === 0) {
    const lines = new TextDecoder().decode(bytes).split('\n');
    // Skip the column names of CSV files: damage may make them look like an event.
    const eventLines = lines
      .slice(format === 'csv' ? 1 : 0)
      .filter((line) => EVENT_LINE_PATTERN.test(line)).length;
    const read = events + (torn ? 1 : 0);
    if (eventLines > read)
      throw new Error(`${eventLines} lines contain an event, but only ${events} were read`);
  }
  const model = inferModel(new Set(columns.functions), unlikeOperations(columns));
  if (model === undefined || findMalformed(columns, model) !== undefined) return 'no model';
  const deadlineNs = performance.now() * 1e6 + 100e6;
  const budget = { now: () => performance.now() * 1e6, deadlineNs, memoryBytesMax: 1e8 };
  checkHistory(new Table(columns).operations(), model, budget);
  return 'judged';
}

function assertCleanErrorMessage(message: string): FuzzOutcome {
  if (message === '' || message.includes('\n    at '))
    throw new Error(`the error message is empty or has a stack: ${message}`);
  return 'refused';
}
