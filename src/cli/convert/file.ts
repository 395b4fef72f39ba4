import type { HistoryWriter } from '../../../checker/index.ts';
import { eventsByTime } from '../../analysis/histories/events-by-time.ts';
import { historyEvents } from '../../analysis/histories/events.ts';
import { eventsFromBeginning } from '../../analysis/judge/first-events.ts';
import { settledReading } from '../../analysis/judge/settled-reading.ts';
import type { Reading } from '../../analysis/histories/read.ts';
import { writeWholeFrom } from '../../results/whole-file.ts';
import { usageError } from '../../lib/failure-message.ts';

export interface Conversion {
  readonly reading: Reading;
  readonly makeWriter: () => HistoryWriter;
  /** Aborts the conversion, even in the middle of a file. */
  readonly signal?: AbortSignal | undefined;
}

export interface Converted {
  /** Notes on how the input was parsed. */
  readonly remarks: readonly string[];
  /** Descriptions of the data that the output format cannot represent. */
  readonly losses: readonly string[];
}

/**
 * Converts one history. An existing output file is replaced only if the whole history can be read.
 *
 * @param output - undefined for standard output
 * @throws UserError GONG-E041, GONG-E107, the errors of `historyEvents`, or the signal's reason
 */
export async function convertFile(
  file: string,
  output: string | undefined,
  { reading, makeWriter, signal }: Conversion,
): Promise<Converted> {
  const writer = makeWriter();
  const remarks: string[] = [];
  // A parse error is saved here, because the file writer would report it as a disk error.
  let failure: unknown;
  const lines = async function* (): AsyncGenerator<string, void, void> {
    try {
      yield* written(file, { reading, writer, remarks, signal });
    } catch (error) {
      failure = error;
      throw error;
    }
  };
  try {
    if (output === undefined) await print(lines());
    else await writeWholeFrom(output, lines(), OTHER_OUTPUT);
  } catch (error) {
    throw failure ?? error;
  }
  return { remarks, losses: writer.losses };
}

export const OTHER_OUTPUT =
  'pass a writable path with --output, in an existing directory with free space';

const JOINED =
  'the file consists of several logs, which were merged by timestamp; --order lines keeps the line order';
const RUNS_BACK =
  'timestamps decrease, but piped input is converted in line order; for concatenated logs, pass --order time';

async function* written(
  file: string,
  parts: Omit<Conversion, 'makeWriter'> & {
    readonly writer: HistoryWriter;
    readonly remarks: string[];
  },
): AsyncGenerator<string, void, void> {
  const { writer, remarks, signal } = parts;
  const { reading, order } = await settledReading(file, parts.reading, signal);
  const isNew = reading.firstStates === undefined;
  const read = isNew ? historyEvents(file, reading) : eventsFromBeginning(file, reading);
  const isOpen = order === undefined;
  const isSorted = order === 'time' || (isOpen && writer.hasTimes === false);
  const events = isSorted ? eventsByTime(read, order) : read;
  if (order === 'time' && reading.order === undefined) remarks.push(JOINED);
  let count = 0;
  let lastTime = -Infinity;
  let runsBack = false;
  for (;;) {
    const step = await events.next();
    // The same signal may have closed the input pipe, in which case the history is incomplete.
    signal?.throwIfAborted();
    if (step.done === true) {
      remarks.push(...step.value.remarks, ...(runsBack && isOpen ? [RUNS_BACK] : []));
      break;
    }
    if (step.value.length === 0) continue;
    for (const { time } of step.value) {
      runsBack ||= time < lastTime;
      lastTime = time;
    }
    const text = step.value.map((event) => writer.write(event)).join('');
    yield count === 0 ? writer.head + text : text;
    count += step.value.length;
  }
  if (count > 0) return;
  throw usageError({
    code: 'GONG-E107',
    what: `${file} proves nothing`,
    why: 'it contains no operations',
    fix: 'pass a history file, and use --format if the format is not detected',
  });
}

/** Writes chunks to stdout one at a time, and stops if the reader closes the pipe (`| head`). */
async function print(lines: AsyncIterable<string>): Promise<void> {
  for await (const text of lines) {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    process.stdout.write(text, (error) => resolve(error === undefined || error === null));
    if (!(await promise)) return;
  }
}
