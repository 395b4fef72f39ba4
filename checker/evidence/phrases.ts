import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { shortKey, show } from '../models/register.ts';
import { processNameOf } from '../history/process-names.ts';
import type { Columns } from '../history/table.ts';

/** What sentences need to know of a history: names of processes, and whether there are times. */
export type Source = Pick<Columns, 'processNames' | 'furtherProcesses' | 'linesForTimes'> &
  Partial<Pick<Columns, 'size' | 'invokeTime' | 'returnTime'>>;

/** Describes operations before the recorded history, which gave the object its first contents. */
const AT_FIRST = 'at the beginning';

/** Locks whose states name a process as `process 4`, which the sentence replaces by its name. */
const LOCKS_OF_PROCESSES: readonly (string | undefined)[] = ['reentrant-mutex', 'fenced-lock'];

/**
 * Builds parts of sentences about operations. Processes have the names that the source of the
 * history uses. If the source has no times, line numbers are given instead.
 */
export class Phrases {
  readonly #source: Source;
  readonly #lines: Source['linesForTimes'];
  readonly #form: InstantForm;

  constructor(source: Source = {}) {
    this.#source = source;
    this.#lines = source.linesForTimes;
    this.#form = instantForm(source);
  }

  /** Gives `process 4`, or the name that the source has for it. */
  process(number: number): string {
    return processName(number, processNameOf(this.#source, number));
  }

  /** Gives `read of key k17 by process 4 at 31.207 s on n2 (served by n3)`. */
  named(operation: Operation): string {
    const { servedBy, node } = operation;
    const served = servedBy === undefined || servedBy === node ? '' : ` (served by ${servedBy})`;
    return `${operation.f}${ofTheKey(operation)} ${this.begunBy(operation)}${served}`;
  }

  /** Who began it, and when: `by process 4 at 31.180 s on n2`. */
  begunBy({ process, invoke, invokeTime, node }: Operation): string {
    if (invoke < 0) return AT_FIRST;
    return `by ${this.process(process)} ${this.#at(invoke, invokeTime)}${on(node)}`;
  }

  /** When it completed, and by whom: `at 31.180 s by process 2 on n3`. */
  completedBy(operation: Operation): string {
    const { process, node, returnTime } = operation;
    if (operation.return < 0) return AT_FIRST;
    return `${this.#at(operation.return, returnTime)} by ${this.process(process)}${on(node)}`;
  }

  /** When it completed: `31.180 s`, or `line 7`. */
  completion(operation: Operation): string {
    return this.#moment(operation.return, operation.returnTime);
  }

  /** From its invocation to its completion: `31.180 s to 31.207 s`, or `line 7 to line 9`. */
  span(operation: Operation): string {
    if (operation.return < 0) return AT_FIRST;
    return `${this.#moment(operation.invoke, operation.invokeTime)} to ${this.completion(operation)}`;
  }

  /** The time between two operations, with a leading space: ` (27.0 ms earlier)`. */
  earlier(before: Operation, after: Operation): string {
    if (before.return < 0) return '';
    const ns = after.invokeTime - before.returnTime;
    // Say nothing if there are no times, or if the clock contradicts the order of events.
    return this.#lines === undefined && ns >= 0 ? ` (${duration(ns)} earlier)` : '';
  }

  /** The client's result, with a verb: `returned 3`, `of 5 was acknowledged by 1.002 s`. */
  result(operation: Operation): string {
    const until = `by ${this.completion(operation)}`;
    if (['read', 'get', 'watch'].includes(operation.f)) return `returned ${show(operation.output)}`;
    if (!operation.applied) return `of ${show(operation.input)} found another value ${until}`;
    return operation.input === null
      ? `was acknowledged ${until}`
      : `of ${show(operation.input)} was acknowledged ${until}`;
  }

  /** What the model says about a state or a rejection, with the names of processes filled in. */
  ofModel(text: string, model: Model): string {
    if (!LOCKS_OF_PROCESSES.includes(model.structure)) return text;
    return text.replaceAll(/\bprocess (\d+)/g, (_, number: string) => this.process(Number(number)));
  }

  #at(position: number, time: number): string {
    return `${this.#lines === undefined ? 'at' : 'in'} ${this.#moment(position, time)}`;
  }

  #moment(position: number, time: number): string {
    if (position < 0) return 'the beginning';
    if (this.#lines === undefined) return instant(time, this.#form);
    return `line ${this.#lines[position] ?? position + 1}`;
  }
}

function on(node: string | undefined): string {
  return node === undefined ? '' : ` on ${node}`;
}

/** `process 4`, or its name if the source has one that is more than a number. */
export function processName(number: number, name: string | null | undefined): string {
  if (name === undefined || name === null) return `process ${number}`;
  return /^\d*$/.test(name) ? `process ${name}` : shortKey(name);
}

/** ` of key k17`, or nothing if there are no keys. */
export function ofTheKey({ key }: Operation): string {
  return key === undefined ? '' : ` of key ${shortKey(key)}`;
}

/** How times are written: with this many decimals of a second, or in a unit without decimals. */
export type InstantForm = number | 'µs' | 'ns';

/** How to write times: in milliseconds, or finer if the whole history took less than one. */
export function instantForm({ size = 0, invokeTime, returnTime }: Source): InstantForm {
  let first = Infinity;
  let last = -Infinity;
  for (let row = 0; row < size; row++) {
    const begin = invokeTime?.[row] ?? 0;
    const end = returnTime?.[row] ?? 0;
    first = Math.min(first, begin);
    last = Math.max(last, begin, end === Infinity ? begin : end);
  }
  const span = last - first;
  if (!(span > 0) || span >= 1e6) return 3;
  const isShort = span < 1e4;
  if (last < 1e6) return isShort ? 'ns' : 'µs';
  return isShort ? 9 : 6;
}

/** A time since the start of the run: `31.207 s`. */
export function instant(ns: number, form: InstantForm = 3): string {
  if (typeof form === 'number') return `${(ns / 1e9).toFixed(form)} s`;
  return `${Math.round(form === 'ns' ? ns : ns / 1e3)} ${form}`;
}

/** A duration with three significant digits and a suitable unit: `27.0 ms`. */
function duration(ns: number): string {
  const units: readonly (readonly [number, string])[] = [
    [1e9, 's'],
    [1e6, 'ms'],
    [1e3, 'µs'],
  ];
  for (const [size, unit] of units) {
    if (ns >= size) {
      const value = ns / size;
      return `${value.toFixed(value >= 100 ? 0 : value >= 10 ? 1 : 2)} ${unit}`;
    }
  }
  return `${Math.round(ns)} ns`;
}
