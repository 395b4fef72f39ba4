import type { HistoryError, LineOfEvent } from '../../history/history-error.ts';
import { Matching } from '../../history/pairing.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { openHistory, type FormatName, type ReadOptions } from '../formats.ts';
import type { ReadError } from '../history-reader.ts';

export interface ReadResult {
  readonly events: readonly HistoryEvent[];
  readonly lines: readonly number[];
  readonly error: ReadError | undefined;
  readonly remarks: readonly string[];
}

/** @param offsets - the chunk boundaries */
export function parseHistoryInFormat(
  format: FormatName,
  text: string | Uint8Array,
  options: ReadOptions = {},
  offsets: readonly number[] = [],
): ReadResult {
  const bytes = typeof text === 'string' ? new TextEncoder().encode(text) : text;
  const events: HistoryEvent[] = [];
  const matching = new Matching({ began: () => 0, ended: () => {}, nemesis: () => {} });
  const add = (event: HistoryEvent, lineOf?: LineOfEvent): HistoryError | undefined => {
    const error = matching.add(event, lineOf);
    if (error === undefined) events.push(event);
    return error;
  };
  const reader = openHistory(format, options, { add });
  const ends = [...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  ends.sort((a, b) => a - b);
  let error: ReadError | undefined;
  for (const [i, end] of ends.entries())
    error ??= reader.push(bytes.subarray(ends[i - 1] ?? 0, end));
  error ??= reader.end();
  return { events, lines: [...reader.allLines], error, remarks: reader.remarks };
}
