import type { HistoryWriter } from '../../../checker/index.ts';
import { sortEventsByTime } from '../../analysis/histories/events-by-time.ts';
import { streamHistoryEvents } from '../../analysis/histories/events.ts';
import { streamEventsWithInitialStates } from '../../analysis/judge/initial-events.ts';
import { resolveStreamOptions } from '../../analysis/judge/stream-options.ts';
import type { HistoryReadSettings } from '../../analysis/histories/read.ts';
import { writeChunksAtomically } from '../../results/atomic-file.ts';
import { usageError } from '../../lib/failure-message.ts';

export interface ConversionOptions {
  readonly reading: HistoryReadSettings;
  readonly makeWriter: () => HistoryWriter;
  /** Aborts the conversion, even in the middle of a file. */
  readonly signal?: AbortSignal | undefined;
}

export interface ConversionWarnings {
  readonly notes: readonly string[];
  /** Descriptions of the data that the output format cannot represent. */
  readonly losses: readonly string[];
}

/**
 * Converts one history. An existing output file is replaced only if the whole history can be read.
 *
 * @param output - undefined for standard output
 * @throws UserError GONG-E041, GONG-E107, the errors of `streamHistoryEvents`, or the signal's reason
 */
export async function convertFile(
  file: string,
  output: string | undefined,
  { reading, makeWriter, signal }: ConversionOptions,
): Promise<ConversionWarnings> {
  const writer = makeWriter();
  const notes: string[] = [];
  // A parse error is saved here, because the file writer would report it as a disk error.
  let failure: unknown;
  const lines = async function* (): AsyncGenerator<string, void, void> {
    try {
      yield* streamConvertedChunks(file, { reading, writer, notes, signal });
    } catch (error) {
      failure = error;
      throw error;
    }
  };
  try {
    if (output === undefined) await writeChunksToStdout(lines());
    else await writeChunksAtomically(output, lines(), UNWRITABLE_OUTPUT_HINT);
  } catch (error) {
    throw failure ?? error;
  }
  return { notes, losses: writer.losses };
}

export const UNWRITABLE_OUTPUT_HINT =
  'pass a writable path with --output, in an existing directory with free space';

const MERGED_LOGS_NOTE =
  'the file consists of several logs, which were merged by timestamp; --order lines keeps the line order';
const UNORDERED_TIMESTAMPS_NOTE =
  'timestamps decrease, but piped input is converted in line order; for concatenated logs, pass --order time';

async function* streamConvertedChunks(
  file: string,
  options: Omit<ConversionOptions, 'makeWriter'> & {
    readonly writer: HistoryWriter;
    readonly notes: string[];
  },
): AsyncGenerator<string, void, void> {
  const { writer, notes, signal } = options;
  const resolved = await resolveStreamOptions(file, options.reading, signal);
  const { reading, order } = resolved;
  notes.push(...resolved.notes);
  if (reading.writeResults === 'previous')
    notes.push('check the output with --write-results previous');
  const isNew = reading.firstStates === undefined;
  const read = isNew
    ? streamHistoryEvents(file, reading)
    : streamEventsWithInitialStates(file, reading);
  const isOpen = order === undefined;
  const isSorted = order === 'time' || (isOpen && writer.hasTimes === false);
  const events = isSorted ? sortEventsByTime(read, order) : read;
  if (order === 'time' && reading.order === undefined) notes.push(MERGED_LOGS_NOTE);
  let count = 0;
  let lastTime = -Infinity;
  let runsBack = false;
  for (;;) {
    const step = await events.next();
    // The same signal may have closed the input pipe, in which case the history is incomplete.
    signal?.throwIfAborted();
    if (step.done === true) {
      notes.push(...step.value.remarks, ...(runsBack && isOpen ? [UNORDERED_TIMESTAMPS_NOTE] : []));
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
    why: 'the file contains no operations',
    fix: 'pass a history file, and use --format if the format is not detected',
  });
}

/** Writes chunks to stdout one at a time, and stops if the reader closes the pipe (`| head`). */
async function writeChunksToStdout(lines: AsyncIterable<string>): Promise<void> {
  for await (const text of lines) {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    process.stdout.write(text, (error) => resolve(error === undefined || error === null));
    if (!(await promise)) return;
  }
}
