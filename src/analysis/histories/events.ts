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
import { isStrict } from '../../../checker/internal.ts';
import { hasElleWrites } from '../../../checker/startup.ts';
import { HEAD_BYTES, headOf } from './byte-source.ts';
import { nilOf, notHistory, resolved, textOf, type Reading } from './read.ts';
import { openSource, unreadable } from './source.ts';

/** The information that is available only after the complete history has been read. */
export interface EventsRead {
  /** Notes on skipped input and on how ambiguous input was interpreted. */
  readonly remarks: readonly string[];
}

/** Decodes the bytes of a history into events. A decoder may buffer events between calls. */
interface Decoder {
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
export async function* historyEvents(
  path: string,
  reading: Reading = {},
): AsyncGenerator<readonly HistoryEvent[], EventsRead, void> {
  try {
    await using source = await openSource(path);
    const head = await headOf(source, HEAD_BYTES);
    const text = textOf(head);
    // In Elle histories, a read of nil means that the key was absent.
    const isOfElle = hasElleWrites(text) && nilOf(path, text, reading) === 'unknown';
    const chosen: Reading = isOfElle ? { nil: 'absent', ...reading } : reading;
    const { format, options, afterwards } = resolved(path, text, chosen);
    const isOwn = format === 'jsonl' && isStrict(options);
    const decoder = isOwn ? new OwnEvents(path) : new ForeignEvents(path, { format, ...options });
    const told = (events: readonly HistoryEvent[]): readonly HistoryEvent[] =>
      afterwards.values === 'text'
        ? events.map((event) => ({ ...event, value: plainTexts(event.value) }))
        : events;
    for (let chunk = head; chunk.length > 0; chunk = await source.next()) {
      yield told(decoder.push(chunk));
    }
    yield told(decoder.end());
    return { remarks: decoder.remarks };
  } catch (cause) {
    throw unreadable(path, cause) ?? cause;
  }
}

/** Returns a validator that checks that events pair up into operations, without storing them. */
function matching(): Matching<undefined> {
  return new Matching({
    began: () => undefined,
    ended: () => undefined,
    nemesis: () => undefined,
  });
}

class OwnEvents implements Decoder {
  readonly remarks = [];
  readonly #path: string;
  readonly #reader = new JsonlReader();
  readonly #matching = matching();

  constructor(path: string) {
    this.#path = path;
  }

  push(chunk: Uint8Array): readonly HistoryEvent[] {
    const { events, error } = this.#reader.push(chunk);
    this.#check(events);
    if (error !== undefined) throw notHistory(this.#path, { type: 'line', ...error });
    return events;
  }

  end(): readonly HistoryEvent[] {
    const { events } = this.#reader.end();
    this.#check(events);
    return events;
  }

  #check(events: readonly HistoryEvent[]): void {
    for (const event of events) {
      const error = this.#matching.add(event);
      if (error !== undefined) throw notHistory(this.#path, { type: 'history', ...error });
    }
  }
}

const SPLIT_CLIENTS =
  'a client gets a new process number after an info event and wherever its operations overlap ' +
  'or touch in time; check session guarantees on the original file';

class ForeignEvents implements Decoder {
  readonly #path: string;
  readonly #reader: ReturnType<typeof openHistory>;
  readonly #completions: Completions | undefined;
  readonly #events: SettledEvents;

  constructor(path: string, { format, ...options }: Reading & { readonly format: FormatName }) {
    this.#path = path;
    this.#completions = completionsOf(format, options);
    this.#events = new SettledEvents(this.#completions);
    const its = matching();
    const add: typeof its.add = (event, lineOf) => {
      const error = its.add(event, lineOf);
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
      ...(hasSplitClients ? [SPLIT_CLIENTS] : []),
    ];
  }

  push(chunk: Uint8Array): readonly HistoryEvent[] {
    return this.#taken(this.#reader.push(chunk), false);
  }

  end(): readonly HistoryEvent[] {
    return this.#taken(this.#reader.end(), true);
  }

  #taken(error: ReadError | undefined, isAll: boolean): readonly HistoryEvent[] {
    if (error !== undefined) {
      throw notHistory(this.#path, {
        ...error,
        type: error.code === undefined ? 'line' : 'history',
      });
    }
    return this.#events.take(isAll);
  }
}
