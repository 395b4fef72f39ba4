// The facts of a history against which `verifyExplanation` checks claims. No checker code is used.
import type { HistoryEvent, Json } from '../history/history.ts';

/** An operation as recorded in the events, with any outcome. */
export interface RecordedOp {
  readonly f: string;
  readonly process: number;
  readonly input: Json;
  readonly output: Json;
  /** The invocation time in milliseconds. */
  readonly begin: number;
  /** The completion time in milliseconds, or Infinity if the outcome is unknown. */
  readonly end: number;
  readonly type: 'ok' | 'fail' | 'info';
  readonly applied: boolean;
  readonly node: string | undefined;
  readonly servedBy: string | undefined;
}

export const same = (a: Json | undefined, b: Json | undefined): boolean =>
  JSON.stringify(a) === JSON.stringify(b);

/** Pairs the events of one object into operations. */
export function pairEvents(events: readonly HistoryEvent[]): readonly RecordedOp[] {
  return events.flatMap((event, at): RecordedOp[] => {
    const { type, process, f, value, node } = event;
    if (type !== 'invoke' || process === 'nemesis') return [];
    const after = events.slice(at + 1).find((each) => each.process === process);
    const begin = event.time / 1e6;
    const invocation = { f, process, input: value, begin, node, servedBy: after?.servedBy };
    if (after === undefined || after.type === 'info' || after.type === 'invoke') {
      return [{ ...invocation, output: null, end: Infinity, type: 'info', applied: true }];
    }
    const { time, value: output, applied = true } = after;
    return [{ ...invocation, output, end: time / 1e6, type: after.type, applied }];
  });
}

/** Returns the value that the operation writes or inserts, if any. */
export function writtenValueOf({ f, input }: RecordedOp): Json | undefined {
  if (f === 'cas') return (input as readonly Json[])[1];
  if (f === 'delete') return null;
  return ['write', 'put', 'enqueue', 'push', 'add', 'append'].includes(f) ? input : undefined;
}

/** Returns the value that the operation read, took or expected, if any. */
export function observedValueOf({ f, input, output, type, applied }: RecordedOp): Json | undefined {
  if (f === 'cas') return (input as readonly Json[])[0];
  if (f === 'delete' && type === 'ok' && !applied) return null;
  return ['read', 'get', 'dequeue', 'pop'].includes(f) ? output : undefined;
}

export const mayHaveApplied = ({ type, applied }: RecordedOp): boolean =>
  type !== 'fail' && applied;
export const isAcknowledged = (each: RecordedOp): boolean => each.type === 'ok' && each.applied;
export const millisecond = (text: string): number => Math.round(Number(text) * 1000);

/** Finds the operation that a process invoked at a time. */
export function findOpByInvokeTime(
  ops: readonly RecordedOp[],
  f: string,
  process: string,
  time: string,
): RecordedOp {
  const found = ops.find(
    (each) => each.f === f && each.process === Number(process) && each.begin === millisecond(time),
  );
  if (found === undefined) throw new Error(`process ${process} invoked no ${f} at ${time}`);
  return found;
}

/** Finds the successful operation of a process that completed at a time. */
export function findOpByCompletionTime(
  ops: readonly RecordedOp[],
  time: string,
  process: string,
): RecordedOp {
  const found = ops.find(
    (each) => each.process === Number(process) && each.end === millisecond(time),
  );
  if (found?.type !== 'ok') throw new Error(`process ${process} received no response at ${time}`);
  return found;
}

export function containsElement(elements: Json, element: Json): boolean {
  return Array.isArray(elements) && elements.some((each) => same(each as Json, element));
}

export const sum = (all: readonly RecordedOp[]): number =>
  all.reduce((total, { f, input }) => total + (f === 'read' ? 0 : Number(input)), 0);

export const accountName = (name: Json): string =>
  typeof name === 'string' ? name : JSON.stringify(name);

/** Returns the balance of each account that a read returned. */
export function balancesReadBy({ output }: RecordedOp): ReadonlyMap<string, Json> {
  const pairs = Array.isArray(output)
    ? (output as readonly (readonly [Json, Json])[])
    : Object.entries(output ?? {});
  return new Map(pairs.map(([account, balance]) => [accountName(account), balance]));
}

/** Returns the total of all accounts. A read may return only the total. */
export const totalOf = (it: RecordedOp): number =>
  typeof it.output === 'number'
    ? it.output
    : [...balancesReadBy(it).values()].reduce<number>((total, each) => total + Number(each), 0);
