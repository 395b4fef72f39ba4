import {
  completionsOf,
  JsonlReader,
  Matching,
  openHistory,
  SettledEvents,
  type Completions,
  plainTexts,
  type FormatName,
  type HistoryEvent,
  type ReadError,
} from '../../../checker/index.ts';
import { canUseStrictReader } from '../../../checker/internal.ts';
import { usesElleWriteNotation } from '../../../checker/startup.ts';
import { FORMAT_SNIFF_BYTES, readLeadingBytes } from './byte-source.ts';
import {
  resolveNilMeaning,
  malformedHistoryError,
  resolveReadOptions,
  decodeHead,
  type HistoryReadSettings,
} from './read.ts';
import { openHistorySource, toReadError } from './source.ts';

/** The information that is available only after the complete history has been read. */
export interface EventStreamSummary {
  /** Notes on skipped input and on how ambiguous input was interpreted. */
  readonly remarks: readonly string[];
}

/** Decodes the bytes of a history into events. A decoder may buffer events between calls. */
interface HistoryEventDecoder {
  push(chunk: Uint8Array): readonly HistoryEvent[];
  end(): readonly HistoryEvent[];
  readonly remarks: readonly string[];
}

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
): AsyncGenerator<readonly HistoryEvent[], EventStreamSummary, void> {
  try {
    await using source = await openHistorySource(path);
    const head = await readLeadingBytes(source, FORMAT_SNIFF_BYTES);
    const text = decodeHead(head);
    // In Elle histories, a read of nil means that the key was absent.
    const isElle =
      usesElleWriteNotation(text) && resolveNilMeaning(path, text, reading) === 'unknown';
    const chosen: HistoryReadSettings = isElle ? { nil: 'absent', ...reading } : reading;
    const { format, options, afterwards } = resolveReadOptions(path, text, chosen);
    const isNative = format === 'jsonl' && canUseStrictReader(options);
    const decoder = isNative
      ? new NativeEventDecoder(path)
      : new ForeignEventDecoder(path, { format, ...options });
    const normalizeValues = (events: readonly HistoryEvent[]): readonly HistoryEvent[] =>
      afterwards.values === 'text'
        ? events.map((event) => ({ ...event, value: plainTexts(event.value) }))
        : events;
    for (let chunk = head; chunk.length > 0; chunk = await source.next()) {
      yield normalizeValues(decoder.push(chunk));
    }
    yield normalizeValues(decoder.end());
    return { remarks: decoder.remarks };
  } catch (cause) {
    throw toReadError(path, cause) ?? cause;
  }
}

/** Returns a validator that checks that events pair up into operations, without storing them. */
function makePairingValidator(): Matching<undefined> {
  return new Matching({
    began: () => undefined,
    ended: () => undefined,
    nemesis: () => undefined,
  });
}

class NativeEventDecoder implements HistoryEventDecoder {
  readonly remarks = [];
  readonly #path: string;
  readonly #reader = new JsonlReader();
  readonly #matching = makePairingValidator();

  constructor(path: string) {
    this.#path = path;
  }

  push(chunk: Uint8Array): readonly HistoryEvent[] {
    const { events, error } = this.#reader.push(chunk);
    this.#validateEventPairing(events);
    if (error !== undefined) throw malformedHistoryError(this.#path, { type: 'line', ...error });
    return events;
  }

  end(): readonly HistoryEvent[] {
    const { events } = this.#reader.end();
    this.#validateEventPairing(events);
    return events;
  }

  #validateEventPairing(events: readonly HistoryEvent[]): void {
    for (const event of events) {
      const error = this.#matching.add(event);
      if (error !== undefined)
        throw malformedHistoryError(this.#path, { type: 'history', ...error });
    }
  }
}

const SPLIT_CLIENTS_NOTE =
  'a client gets a new process number after an info event and wherever its operations overlap ' +
  'or touch in time; check session guarantees on the original file';

class ForeignEventDecoder implements HistoryEventDecoder {
  readonly #path: string;
  readonly #reader: ReturnType<typeof openHistory>;
  readonly #completions: Completions | undefined;
  readonly #events: SettledEvents;

  constructor(
    path: string,
    { format, ...options }: HistoryReadSettings & { readonly format: FormatName },
  ) {
    this.#path = path;
    this.#completions = completionsOf(format, options);
    this.#events = new SettledEvents(this.#completions);
    const validator = makePairingValidator();
    const add: typeof validator.add = (event, lineOf) => {
      const error = validator.add(event, lineOf);
      if (error === undefined) this.#events.add(event);
      return error;
    };
    this.#reader = openHistory(format, options, { add });
  }

  get remarks(): readonly string[] {
    const { remarks, lines, hasSplitClients } = this.#reader;
    return [
      ...remarks,
      ...(this.#completions?.remarks(lines) ?? []),
      ...(hasSplitClients ? [SPLIT_CLIENTS_NOTE] : []),
    ];
  }

  push(chunk: Uint8Array): readonly HistoryEvent[] {
    return this.#takeDecodedEvents(this.#reader.push(chunk), false);
  }

  end(): readonly HistoryEvent[] {
    return this.#takeDecodedEvents(this.#reader.end(), true);
  }

  #takeDecodedEvents(error: ReadError | undefined, isAll: boolean): readonly HistoryEvent[] {
    if (error !== undefined) {
      throw malformedHistoryError(this.#path, {
        ...error,
        type: error.code === undefined ? 'line' : 'history',
      });
    }
    return this.#events.take(isAll);
  }
}
