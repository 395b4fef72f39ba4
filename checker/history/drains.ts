import { ABSENT, NEVER, pickColumns, Table, type Columns } from './table.ts';
import { NULL } from './values.ts';

const DRAIN = 'drain';
const TAKE = 'dequeue';
const PUT = 'enqueue';

/** A history in which every drain is the dequeues that it was made of. */
export interface Undrained {
  readonly type: 'undrained';
  readonly columns: Columns;
  /** Where each event of the history begins among those of `columns`, and where the last one ends. */
  readonly startOf: Int32Array;
  /** Drains that completed, and during which others were at work on the same queue. */
  readonly crowded: number;
}

/** A drain whose answer cannot be read. */
export interface MalformedDrain {
  readonly type: 'malformed';
  /** Position of its invocation. */
  readonly position: number;
  readonly message: string;
}

/**
 * Takes drains apart. A drain is no operation of its own: its client took out one element after the other,
 * as the answer tells them, until it found the queue empty, and others may have done something in between.
 *
 * - Where nothing else began or ended on that queue meanwhile, the dequeues stand one after the other.
 * - Where something did, nobody knows what came between which of them: each may have happened at any time
 *   of the drain. That only adds orders, so that no queue is accused falsely; the order in which such a drain
 *   took its elements is not looked at.
 * - One that crashed may have taken anything, at any time afterwards. As many crashed dequeues as anything
 *   was put in can do all that, for this drain and for those that crash later.
 *
 * @param events - how many events the history has
 * @returns undefined when there are no drains
 */
export function withoutDrains(
  columns: Columns,
  events: number,
): Undrained | MalformedDrain | undefined {
  const drain = columns.functions.indexOf(DRAIN);
  if (drain < 0) return undefined;
  const malformed = malformedDrain(columns, drain);
  if (malformed !== undefined) return malformed;
  const isCrowded = crowdedDrains(columns, drain);
  const dequeues = dequeuesOf(columns, drain);
  const startOf = placesOf(columns, { events, isCrowded, dequeues });
  const rows: number[] = [];
  for (let row = 0; row < columns.size; row++) {
    const times = columns.f[row] === drain ? (dequeues[row] as number) : 1;
    for (let i = 0; i < times; i++) rows.push(row);
  }
  return {
    type: 'undrained',
    columns: apart(columns, { drain, rows, isCrowded, dequeues, startOf }),
    startOf,
    crowded: isCrowded.reduce((sum, one) => sum + one, 0),
  };
}

function malformedDrain(columns: Columns, drain: number): MalformedDrain | undefined {
  const { f, output, values, size, invoke } = columns;
  for (let row = 0; row < size; row++) {
    const answer = output[row] as number;
    if (f[row] !== drain || answer === NULL || values.elements(answer) !== undefined) continue;
    const found = JSON.stringify(values.value(answer)).slice(0, 80);
    const message = `drain returned ${found}, expected an array of all that it took out`;
    return { type: 'malformed', position: invoke[row] as number, message };
  }
  return undefined;
}

/** 1 for each drain that completed, and during which something else began or ended on its queue. */
function crowdedDrains(columns: Columns, drain: number): Uint8Array {
  const { f, key, keys, size } = columns;
  const isCrowded = new Uint8Array(size);
  /** Events of each queue so far, and how many there were when the drain of a row began. */
  const counts = new Int32Array(keys.length + 1);
  const before = new Int32Array(size);
  for (const event of new Table(columns).events) {
    const row = event >>> 1;
    const queue = (key[row] as number) - ABSENT;
    const count = (counts[queue] as number) + 1;
    counts[queue] = count;
    if (f[row] !== drain) continue;
    if ((event & 1) === 0) before[row] = count;
    else if (count !== (before[row] as number) + 1) isCrowded[row] = 1;
  }
  return isCrowded;
}

/** Per drain: how many dequeues it becomes. The last of one that completed found nothing. */
function dequeuesOf(columns: Columns, drain: number): Int32Array {
  const { f, key, keys, size, functions } = columns;
  const dequeues = new Int32Array(size);
  const put = functions.indexOf(PUT);
  /** Of each queue what is put in, while no drain has crashed. */
  const puts = new Int32Array(keys.length + 1);
  for (let row = 0; row < size; row++) {
    const queue = (key[row] as number) - ABSENT;
    if (f[row] === put) puts[queue] = (puts[queue] as number) + 1;
  }
  for (let row = 0; row < size; row++) {
    if (f[row] !== drain) continue;
    const queue = (key[row] as number) - ABSENT;
    if (columns.return[row] === NEVER) {
      dequeues[row] = puts[queue] as number;
      puts[queue] = 0;
    } else {
      dequeues[row] = takenBy(columns, row).length + 1;
    }
  }
  return dequeues;
}

/** Ids of the elements that a drain returned. */
function takenBy({ output, values }: Columns, row: number): Int32Array {
  const elements = values.elements(output[row] as number);
  return elements?.filter((id) => id !== NULL) ?? new Int32Array(0);
}

interface Series {
  readonly isCrowded: Uint8Array;
  readonly dequeues: Int32Array;
}

/** Makes room where drains began and ended. */
function placesOf(columns: Columns, parts: Series & { readonly events: number }): Int32Array {
  const { isCrowded, dequeues, events } = parts;
  const room = new Int32Array(events).fill(1);
  for (let row = 0; row < columns.size; row++) {
    const count = dequeues[row] as number;
    if (count === 0) continue;
    const end = columns.return[row] as number;
    const isAlone = end !== NEVER && isCrowded[row] === 0;
    // Alone: all begin and end at its beginning, but for the end of the last.
    room[columns.invoke[row] as number] = isAlone ? 2 * count - 1 : count;
    if (end !== NEVER && !isAlone) room[end] = count;
  }
  const startOf = new Int32Array(events + 1);
  for (let at = 0; at < events; at++) {
    startOf[at + 1] = (startOf[at] as number) + (room[at] as number);
  }
  return startOf;
}

function apart(
  columns: Columns,
  parts: Series & {
    readonly drain: number;
    /** Of the columns, once for each operation that it becomes. */
    readonly rows: readonly number[];
    readonly startOf: Int32Array;
  },
): Columns {
  const { drain, rows, isCrowded, dequeues, startOf } = parts;
  const functions = columns.functions.filter((f) => f !== DRAIN);
  if (!functions.includes(TAKE)) functions.push(TAKE);
  const numbers = columns.functions.map((f) => functions.indexOf(f === DRAIN ? TAKE : f));
  const picked = pickColumns(columns, rows);
  let i = 0;
  let taken = new Int32Array(0);
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at] as number;
    const began = startOf[columns.invoke[row] as number] as number;
    const returned = columns.return[row] as number;
    const ended = returned === NEVER ? NEVER : (startOf[returned] as number);
    picked.f[at] = numbers[columns.f[row] as number] as number;
    picked.invoke[at] = began;
    picked.return[at] = ended;
    if (columns.f[row] !== drain) continue;
    if (row !== rows[at - 1]) {
      i = 0;
      taken = Int32Array.from(takenBy(columns, row));
    }
    const isLast = i === (dequeues[row] as number) - 1;
    picked.input[at] = NULL;
    picked.output[at] = taken[i] ?? NULL;
    if (ended === NEVER || isCrowded[row] === 1) {
      picked.invoke[at] = began + i;
      if (ended !== NEVER) picked.return[at] = ended + i;
    } else {
      picked.invoke[at] = began + 2 * i;
      if (!isLast) picked.return[at] = began + 2 * i + 1;
    }
    i++;
  }
  const { refused, linesForTimes } = columns;
  return {
    ...picked,
    functions,
    ...(refused === undefined ? {} : { refused: moved(refused, startOf) }),
    ...(linesForTimes === undefined ? {} : { linesForTimes: spread(linesForTimes, startOf) }),
  };
}

/** Operations that have no end, where their beginnings stand now. */
function moved(columns: Columns, startOf: Int32Array): Columns {
  return { ...columns, invoke: columns.invoke.map((at) => startOf[at] as number) };
}

/** What is told of each event, told of each that it became. */
export function spread(ofEvents: Int32Array, startOf: Int32Array): Int32Array {
  const all = new Int32Array(startOf.at(-1) ?? 0);
  for (let at = 0; at < startOf.length - 1; at++) {
    all.fill(ofEvents[at] as number, startOf[at], startOf[at + 1]);
  }
  return all;
}
