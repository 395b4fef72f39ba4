/** Reads a history for invariants, which also need the failed operations that the checker drops. */
import type { Json } from '../../../checker/index.ts';
import type { RecordedOperation } from '../../contracts/custom-workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { FINAL_READS_EVENT_NAME } from '../../results/eventual.ts';
import { isReservedClient } from '../../results/reserved-clients.ts';
import { openHistorySource, toReadError } from '../histories/source.ts';

/** An operation with its place in the history. */
export interface PlacedOperation {
  /** The line of the invocation, from 1. */
  readonly line: number;
  readonly process: number;
  readonly node: string | null;
  readonly error?: string;
  readonly operation: RecordedOperation;
}

/** The final reads of a run, or one repetition of them in its audit. */
export interface ReadRound {
  readonly line: number;
  readonly endLine: number;
  readonly startMs: number;
}

export interface KeyedHistory {
  /** In the order of their invocations. Operations without a key have the key `''`. */
  readonly byKey: ReadonlyMap<string, readonly PlacedOperation[]>;
  /** Empty unless a run has reached its final reads. */
  readonly rounds: readonly ReadRound[];
  readonly isTorn: boolean;
}

interface Event {
  readonly index?: number;
  readonly time?: number;
  readonly type: 'invoke' | RecordedOperation['outcome'];
  readonly process: number | 'nemesis';
  readonly f: string;
  readonly key?: Json;
  readonly value?: Json;
  readonly node?: string;
  readonly error?: Json;
}

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };
type OpenOperation = Mutable<Omit<PlacedOperation, 'operation'>> & {
  readonly operation: Mutable<RecordedOperation>;
};

/** @throws UserError (`usage`): GONG-E101 for an unreadable file, GONG-E962 for another format */
export async function readKeyedHistory(
  path: string,
  checkBudget: () => void,
): Promise<KeyedHistory> {
  const collector = new OperationCollector(path);
  const decoder = new TextDecoder();
  let rest = '';
  try {
    await using source = await openHistorySource(path);
    for (let chunk = await source.next(); chunk.length > 0; chunk = await source.next()) {
      checkBudget();
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) collector.add(line);
    }
  } catch (cause) {
    throw toReadError(path, cause) ?? cause;
  }
  const isTorn = rest.trim() !== '' && parseEvent(rest) === undefined;
  if (!isTorn) collector.add(rest);
  return { ...collector.finish(), isTorn };
}

function parseEvent(text: string): Event | undefined {
  try {
    const event = JSON.parse(text) as Event;
    const hasProcess = event.process === 'nemesis' || Number.isInteger(event.process);
    const hasType = ['invoke', 'ok', 'fail', 'info'].includes(event.type);
    const hasTime = event.time === undefined || Number.isFinite(event.time);
    return hasProcess && hasType && hasTime && typeof event.f === 'string' ? event : undefined;
  } catch {
    return undefined;
  }
}

class OperationCollector {
  readonly #path: string;
  readonly #byKey = new Map<string, OpenOperation[]>();
  readonly #open = new Map<number, OpenOperation>();
  readonly #rounds: Mutable<ReadRound>[] = [];
  /** After an unknown outcome, the process id of a client grows by the number of clients. */
  #clients = Infinity;
  #line = 0;
  #lastIndex: number | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  add(text: string): void {
    const line = ++this.#line;
    if (text.trim() === '') return;
    const event = parseEvent(text);
    if (event === undefined) throw this.#error('the line is not an event with type, process and f');
    const { index, time, type, process, f, value = null } = event;
    if (index !== undefined && index !== (this.#lastIndex ?? index - 1) + 1)
      throw this.#error(`the event ${index} follows the event ${this.#lastIndex}`);
    this.#lastIndex = index;
    // Without timestamps, the lines give the order.
    const ms = time === undefined ? line : time / MILLISECOND;
    if (process === 'nemesis') {
      if (f !== FINAL_READS_EVENT_NAME) return;
      const last = this.#rounds.at(-1);
      if (last !== undefined) last.endLine = Math.min(last.endLine, line);
      else this.#clients = Number((Object(value) as { clients?: unknown }).clients) || Infinity;
      if (value !== 'end') this.#rounds.push({ line, endLine: Infinity, startMs: ms });
      return;
    }
    if (type === 'invoke') return this.#invoke(event, process, ms);
    const placed = this.#open.get(process);
    if (placed?.operation.f !== f) throw this.#error(`process ${process} has not invoked ${f}`);
    this.#open.delete(process);
    if (type !== 'ok' && typeof event.error === 'string') placed.error = event.error;
    const end = type === 'info' ? Infinity : ms;
    Object.assign(placed.operation, { outcome: type, end }, type === 'ok' && { output: value });
  }

  finish(): Omit<KeyedHistory, 'isTorn'> {
    for (const { process, operation } of this.#byKey.values().flatMap((all) => all))
      operation.client = isReservedClient(process) ? process : process % this.#clients;
    return { byKey: this.#byKey, rounds: this.#rounds };
  }

  #invoke({ f, key = '', value: input = null, node }: Event, process: number, start: number): void {
    if (this.#open.has(process)) throw this.#error(`process ${process} has a pending operation`);
    const unknown = { output: undefined, outcome: 'info', end: Infinity } as const;
    const operation = { f, input, client: process, start, ...unknown };
    const placed = { line: this.#line, process, node: node ?? null, operation };
    this.#open.set(process, placed);
    const name = typeof key === 'string' ? key : JSON.stringify(key);
    getOrCreate(this.#byKey, name, () => []).push(placed);
  }

  #error(why: string): Error {
    return usageError({
      code: 'GONG-E962',
      what: `${this.#path}:${this.#line}: invariants need a complete history in Gong's JSON Lines format`,
      why,
      fix: 'pass the run directory, or convert the history with gong convert',
    });
  }
}
