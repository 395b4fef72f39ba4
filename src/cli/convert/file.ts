import type { HistoryWriter } from '../../../checker/index.ts';
import { eventsByTime } from '../../analysis/histories/events-by-time.ts';
import { historyEvents } from '../../analysis/histories/events.ts';
import { eventsFromBeginning } from '../../analysis/judge/first-events.ts';
import { settledReading } from '../../analysis/judge/settled-reading.ts';
import type { Reading } from '../../analysis/histories/read.ts';
import { writeWholeFrom } from '../../results/whole-file.ts';
import { usageError } from '../../lib/failure-message.ts';

/** What is the same for all files of one command. */
export interface Conversion {
  readonly reading: Reading;
  readonly makeWriter: () => HistoryWriter;
  /** Ends it in the middle of a file. */
  readonly signal?: AbortSignal | undefined;
}

/** A sentence each, for people. */
export interface Converted {
  /** What there is to say of the reading. */
  readonly remarks: readonly string[];
  /** What the other format cannot say. */
  readonly losses: readonly string[];
}

/**
 * One history in another format. A file that is there stays as it is unless all of the history can be read.
 *
 * @param output - standard output where it is undefined
 * @throws UserError like `historyEvents`; GONG-E041, GONG-E107; the reason of the signal
 */
export async function convertFile(
  file: string,
  output: string | undefined,
  { reading, makeWriter, signal }: Conversion,
): Promise<Converted> {
  const writer = makeWriter();
  const remarks: string[] = [];
  // Whoever writes the lines would take a mistake in the history for one of the disk.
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

/** What to do where a file cannot be written. */
export const OTHER_OUTPUT =
  'pass with --output what can be written, in a directory that is there and has space left';

const JOINED =
  'the file consists of several logs, whose events are written in the order of their times; --order lines keeps their order';
const RUNS_BACK =
  'times run back, and a pipe is converted in the order of its lines; for joined logs: --order time';

async function* written(
  file: string,
  parts: Omit<Conversion, 'makeWriter'> & {
    readonly writer: HistoryWriter;
    /** Takes what there is to say of the reading. */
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
    // A pipe may have ended for the same reason: what came of it is no whole history.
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
    why: 'there is no operation in it',
    fix: 'pass a history; --format says how it is written, where that is not found',
  });
}

/** One piece after the other has left; whoever reads them may stop reading (`| head`). */
async function print(lines: AsyncIterable<string>): Promise<void> {
  for await (const text of lines) {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    process.stdout.write(text, (error) => resolve(error === undefined || error === null));
    if (!(await promise)) return;
  }
}
