// The public forms of the writers, which validate their input.
import { writeJsonlLine as writeUnvalidated } from '../format/json/jsonl.ts';
import {
  type HistoryWriter,
  type WritableFormat,
  WRITERS as UNVALIDATED_WRITERS,
} from '../format/writers.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { describeIfNonJson } from '../history/non-json.ts';

/** Serializes one event, including the newline. Throws a TypeError if JSON would lose its value. */
export function writeJsonlLine(event: HistoryEvent): string {
  return writeUnvalidated(withJsonValue(event));
}

/** Creates a writer for each writable format. Output its `head`, then `write` each event. */
export const WRITERS: ReadonlyMap<WritableFormat, () => HistoryWriter> = new Map(
  Array.from(UNVALIDATED_WRITERS, ([format, create]) => [format, () => addValidation(create())]),
);

function addValidation(writer: HistoryWriter): HistoryWriter {
  const write = writer.write.bind(writer);
  return Object.assign(writer, { write: (event: HistoryEvent) => write(withJsonValue(event)) });
}

/** Applies `toJSON`, so that a Date becomes a string. */
function withJsonValue(event: HistoryEvent): HistoryEvent {
  const text = JSON.stringify(event.value ?? null, (_, part: unknown) => {
    const found =
      part === Infinity || part === -Infinity ? 'Infinity' : describeIfNonJson(part ?? null);
    if (found === undefined) return part;
    throw new TypeError(
      `event ${event.index} (${event.f}): the value contains ${found}, expected JSON`,
    );
  });
  return { ...event, value: JSON.parse(text) as Json };
}
