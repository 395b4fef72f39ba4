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

/** What is known only after the whole history was read. */
export interface EventsRead {
  /** Says in sentences what was left out, and how ambiguous input was read. */
  readonly remarks: readonly string[];
}

/** Turns bytes of any format into events. It may return them later than it got their bytes. */
interface Decoder {
  push(chunk: Uint8Array): readonly HistoryEvent[];
  end(): readonly HistoryEvent[];
  readonly remarks: readonly string[];
}

/**
 * Streams the events of a history in any known format. Memory grows with the history only in two
 * cases: when operations are not in the order in which they happened, and when an operation whose
 * completion may change it never ends.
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
    // For Elle a read of nil found its key absent.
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

/** Checks that events pair up to operations, and drops the operations. */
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
  'a client gets a new process number after an info, and where its operations overlap or touch in time; ' +
  'check session guarantees on the original file';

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
