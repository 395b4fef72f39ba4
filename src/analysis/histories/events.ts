import {
  completionsOf,
  JsonlReader,
  Matching,
  openHistory,
  SettledEvents,
  plainTexts,
  type FormatName,
  type HistoryEvent,
  type ReadOptions,
} from '../../../checker/index.ts';
import { canUseStrictReader, FieldLedger, type FieldReport } from '../../../checker/internal.ts';
import { usesElleWriteNotation } from '../../../checker/startup.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import {
  decodeLeadingBytes,
  FORMAT_SNIFF_BYTES,
  readLeadingBytes,
  toReadError,
} from './byte-source.ts';
import {
  resolveNilMeaning,
  malformedHistoryError,
  resolveReadOptions,
  type HistoryReadSettings,
} from './read.ts';
import { openHistorySource } from './source.ts';
import { rejectFieldConflict } from './field-conflict.ts';
import { unrepeatableInputError } from './time-meaning.ts';

/** The information that is available only after the complete history has been read. */
export interface EventStreamNotes {
  /** Notes on skipped input and on how ambiguous input was interpreted. */
  readonly remarks: readonly string[];
}

/** Decodes the bytes of a history into events. A decoder may buffer events between calls. */
interface EventDecoder {
  /** @param chunk - undefined at the end of the input */
  decode(chunk: Uint8Array | undefined): readonly HistoryEvent[];
  readonly remarks: readonly string[];
  readonly fields: FieldReport;
}

/** The events of a history in batches. */
export type EventStream = AsyncGenerator<readonly HistoryEvent[], EventStreamNotes, void>;

/**
 * Streams the events of a history in any supported format. Memory grows with the history only if
 * operations are out of real-time order, or if an operation whose completion could still change it
 * never completes.
 *
 * @throws UserError like `readHistory`
 */
export async function* streamHistoryEvents(
  path: string,
  reading: HistoryReadSettings = {},
): EventStream {
  try {
    await using source = await openHistorySource(path);
    const head = await readLeadingBytes(source, FORMAT_SNIFF_BYTES);
    const text = decodeLeadingBytes(head);
    // In Elle histories, a read of nil means that the key was absent.
    const isElle =
      usesElleWriteNotation(text) && resolveNilMeaning(path, text, reading) === 'unknown';
    const chosen: HistoryReadSettings = isElle ? { nil: 'absent', ...reading } : reading;
    const { format, options } = resolveReadOptions(path, text, chosen);
    if (format === 'plume') throw unorderedEventsError(path);
    const isNative = format === 'jsonl' && canUseStrictReader(options);
    const decoder = isNative
      ? makeGongJsonlDecoder(path)
      : makeForeignDecoder(path, format, options);
    const decode = (chunk: Uint8Array | undefined): readonly HistoryEvent[] => {
      const events = decoder.decode(chunk);
      const { fields } = decoder;
      rejectFieldConflict(path, fields);
      const field = fields.durations?.assumedStart;
      if (field !== undefined && reading.mustStateTime === true)
        throw unrepeatableInputError({ name: path, field });
      return reading.values === 'text'
        ? events.map((event) => ({ ...event, value: plainTexts(event.value) }))
        : events;
    };
    for (let chunk = head; chunk.length > 0; chunk = await source.next()) yield decode(chunk);
    yield decode(undefined);
    return { remarks: decoder.remarks };
  } catch (cause) {
    throw toReadError(path, cause) ?? cause;
  }
}

function unorderedEventsError(path: string): UserError {
  return usageError({
    code: 'GONG-E391',
    what: `${path} does not record when its transactions started`,
    why: 'a sequence of events would state a real-time order that the file does not have',
    fix: 'check the file itself, with a level such as --isolation serializable',
  });
}

export async function collectEvents(
  stream: EventStream,
): Promise<EventStreamNotes & { readonly events: readonly HistoryEvent[] }> {
  const events: HistoryEvent[] = [];
  for (;;) {
    const step = await stream.next();
    if (step.done === true) return { ...step.value, events };
    for (const event of step.value) events.push(event);
  }
}

/** Returns a validator that checks that events pair up into operations, without storing them. */
function makePairingValidator(): Matching<undefined> {
  return new Matching({ began: () => undefined, ended: () => undefined, nemesis: () => undefined });
}

function makeGongJsonlDecoder(path: string): EventDecoder {
  const ledger = new FieldLedger();
  const reader = new JsonlReader((fields, line) => ledger.addNativeEvent(fields, line));
  const validator = makePairingValidator();
  return {
    get remarks() {
      return ledger.remarks;
    },
    get fields() {
      return ledger.report;
    },
    decode(chunk) {
      const { events, error } =
        chunk === undefined ? { ...reader.end(), error: undefined } : reader.push(chunk);
      for (const event of events) {
        const unpaired = validator.add(event);
        if (unpaired !== undefined) throw malformedHistoryError(path, unpaired);
      }
      if (error !== undefined) throw malformedHistoryError(path, error);
      return events;
    },
  };
}

export const ASSUMED_TIME_UNIT_NOTE =
  'times have no unit: assuming nanoseconds (override with --time-unit)';

const PROCESS_RENUMBERING_NOTE =
  'a client gets a new process number after an info event and wherever its operations overlap ' +
  'or touch in time; check session guarantees on the original file';

function makeForeignDecoder(path: string, format: FormatName, options: ReadOptions): EventDecoder {
  const completions = completionsOf(format, options);
  const settled = new SettledEvents(completions);
  const validator = makePairingValidator();
  const reader = openHistory(format, options, {
    add(event, lineOf) {
      const error = validator.add(event, lineOf);
      if (error === undefined) settled.add(event);
      return error;
    },
  });
  return {
    get remarks() {
      const { isTimeUnitAssumed, used } = reader.fields;
      const hasProcesses = Object.values(used).includes('process');
      return [
        ...reader.remarks,
        ...(completions?.remarks(reader.lines) ?? []),
        reader.hasSplitClients && PROCESS_RENUMBERING_NOTE,
        !reader.hasTimes && 'the file has no times, so any times in the output only count events',
        !hasProcesses && 'the file names no processes, so the output has no sessions to check',
        isTimeUnitAssumed === true && reader.clock?.nsPerUnit === 1 && ASSUMED_TIME_UNIT_NOTE,
      ].filter((note) => note !== false);
    },
    get fields() {
      return reader.fields;
    },
    decode(chunk) {
      const error = chunk === undefined ? reader.end() : reader.push(chunk);
      if (error !== undefined) throw malformedHistoryError(path, error);
      return settled.take(chunk === undefined);
    },
  };
}
