import { NO_KEY_OR_NODE, NEVER, pickColumns, Table, type Columns } from './table.ts';
import { NULL_VALUE_ID } from './values.ts';

/** A history in which every drain has been replaced by dequeues. */
export interface Undrained {
  readonly type: 'undrained';
  readonly columns: Columns;
  /** Maps each original event position to its first position in `columns`, plus the total. */
  readonly startOf: Int32Array;
  /** The number of completed drains that overlapped other events on the same queue. */
  readonly crowded: number;
}

/** A drain whose result is not an array. */
export interface MalformedDrain {
  readonly type: 'malformed';
  /** The position of the drain's invocation. */
  readonly position: number;
  readonly message: string;
}

/**
 * Replaces drains by dequeues. A drain is not atomic: the client dequeued the returned elements one
 * by one until the queue was empty.
 *
 * - If no other event on the queue occurred during the drain, the dequeues are sequential.
 * - Otherwise each dequeue spans the whole drain. This only adds linearizations, so it causes no
 *   false violation, but the order of the drained elements is not checked.
 * - A crashed drain may remove anything at any later time. It becomes one crashed dequeue per
 *   enqueue, which also covers the drains that crash later.
 *
 * @param events - the number of events in the history
 * @returns undefined if there are no drains
 */
export function withoutDrains(
  columns: Columns,
  events: number,
): Undrained | MalformedDrain | undefined {
  const drain = columns.functions.indexOf('drain');
  if (drain < 0) return undefined;
  const malformed = findMalformedDrain(columns, drain);
  if (malformed !== undefined) return malformed;
  const isOverlapping = findOverlappingDrains(columns, drain);
  const dequeues = countDequeues(columns, drain);
  const startOf = computeEventPositions(columns, { drain, isOverlapping, dequeues }, events);
  return {
    type: 'undrained',
    columns: expandDrains(columns, { drain, isOverlapping, dequeues }, startOf),
    startOf,
    crowded: isOverlapping.reduce((sum, one) => sum + one, 0),
  };
}

function findMalformedDrain(columns: Columns, drain: number): MalformedDrain | undefined {
  const { f, output, values, size, invoke } = columns;
  for (let row = 0; row < size; row++) {
    const answer = output[row] as number;
    if (f[row] !== drain || answer === NULL_VALUE_ID || values.elements(answer) !== undefined)
      continue;
    const found = JSON.stringify(values.value(answer)).slice(0, 80);
    const message = `drain returned ${found}, expected an array of the dequeued elements`;
    return { type: 'malformed', position: invoke[row] as number, message };
  }
  return undefined;
}

/** Returns 1 for each completed drain that overlapped another event on its queue. */
function findOverlappingDrains(columns: Columns, drain: number): Uint8Array {
  const { f, key, keys, size } = columns;
  const isOverlapping = new Uint8Array(size);
  /** The number of events per queue so far, and that number at each drain's invocation. */
  const counts = new Int32Array(keys.length + 1);
  const before = new Int32Array(size);
  for (const event of new Table(columns).events) {
    const row = event >>> 1;
    const queue = (key[row] as number) - NO_KEY_OR_NODE;
    const count = (counts[queue] as number) + 1;
    counts[queue] = count;
    if (f[row] !== drain) continue;
    if ((event & 1) === 0) before[row] = count;
    else if (count !== (before[row] as number) + 1) isOverlapping[row] = 1;
  }
  return isOverlapping;
}

/** Counts the dequeues for each drain, including a final empty one if the drain completed. */
function countDequeues(columns: Columns, drain: number): Int32Array {
  const { f, key, keys, size, functions } = columns;
  const dequeues = new Int32Array(size);
  const put = functions.indexOf('enqueue');
  /** The number of enqueues per queue, reset to 0 by the first crashed drain. */
  const puts = new Int32Array(keys.length + 1);
  for (let row = 0; row < size; row++) {
    const queue = (key[row] as number) - NO_KEY_OR_NODE;
    if (f[row] === put) puts[queue] = (puts[queue] as number) + 1;
  }
  for (let row = 0; row < size; row++) {
    if (f[row] !== drain) continue;
    const queue = (key[row] as number) - NO_KEY_OR_NODE;
    if (columns.return[row] === NEVER) {
      dequeues[row] = puts[queue] as number;
      puts[queue] = 0;
    } else {
      dequeues[row] = drainedElements(columns, row).length + 1;
    }
  }
  return dequeues;
}

/** Returns the ids of the elements that a drain returned. */
function drainedElements({ output, values }: Columns, row: number): Int32Array {
  const elements = values.elements(output[row] as number);
  return elements?.filter((id) => id !== NULL_VALUE_ID) ?? new Int32Array(0);
}

interface DrainToDequeuesPlan {
  /** The function number of `drain`. */
  readonly drain: number;
  readonly isOverlapping: Uint8Array;
  readonly dequeues: Int32Array;
}

/** Computes the new event positions, leaving space for the dequeues of each drain. */
function computeEventPositions(
  columns: Columns,
  { isOverlapping, dequeues }: DrainToDequeuesPlan,
  events: number,
): Int32Array {
  const slots = new Int32Array(events).fill(1);
  for (let row = 0; row < columns.size; row++) {
    const count = dequeues[row] as number;
    if (count === 0) continue;
    const end = columns.return[row] as number;
    const isAlone = end !== NEVER && isOverlapping[row] === 0;
    // Sequential dequeues put all their events, except the last completion, at the invocation.
    slots[columns.invoke[row] as number] = isAlone ? 2 * count - 1 : count;
    if (end !== NEVER && !isAlone) slots[end] = count;
  }
  const startOf = new Int32Array(events + 1);
  for (let at = 0; at < events; at++) {
    startOf[at + 1] = (startOf[at] as number) + (slots[at] as number);
  }
  return startOf;
}

function expandDrains(
  columns: Columns,
  expansion: DrainToDequeuesPlan,
  startOf: Int32Array,
): Columns {
  const { drain, isOverlapping, dequeues } = expansion;
  /** The original row of each resulting operation. */
  const rows: number[] = [];
  for (let row = 0; row < columns.size; row++) {
    const times = columns.f[row] === drain ? (dequeues[row] as number) : 1;
    for (let i = 0; i < times; i++) rows.push(row);
  }
  const functions = columns.functions.filter((f) => f !== 'drain');
  if (!functions.includes('dequeue')) functions.push('dequeue');
  const numbers = columns.functions.map((f) => functions.indexOf(f === 'drain' ? 'dequeue' : f));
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
      taken = Int32Array.from(drainedElements(columns, row));
    }
    const isLast = i === (dequeues[row] as number) - 1;
    picked.input[at] = NULL_VALUE_ID;
    picked.output[at] = taken[i] ?? NULL_VALUE_ID;
    if (ended === NEVER || isOverlapping[row] === 1) {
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
    ...(refused === undefined ? {} : { refused: shiftInvocationPositions(refused, startOf) }),
    ...(linesForTimes === undefined ? {} : { linesForTimes: spread(linesForTimes, startOf) }),
  };
}

/** Updates the invocation positions of operations without a completion. */
function shiftInvocationPositions(columns: Columns, startOf: Int32Array): Columns {
  return { ...columns, invoke: columns.invoke.map((at) => startOf[at] as number) };
}

/** Expands a per-event array to the events after drain expansion. */
export function spread(ofEvents: Int32Array, startOf: Int32Array): Int32Array {
  const all = new Int32Array(startOf.at(-1) ?? 0);
  for (let at = 0; at < startOf.length - 1; at++) {
    all.fill(ofEvents[at] as number, startOf[at], startOf[at + 1]);
  }
  return all;
}
