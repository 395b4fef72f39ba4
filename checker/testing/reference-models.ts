import { defined } from '../assert.ts';
import type { Json, Operation } from '../history/history.ts';
import { applyEtcdOperation } from './etcd-log.ts';

/** The sequential specification that brute force uses, independent of the checker's models. */
export interface ReferenceModel {
  readonly initial: Json;
  /** Returns every state that the operation may lead to, or none if it is illegal in `state`. */
  readonly apply: (state: Json, operation: Operation) => readonly Json[];
}

const REFERENCE_MODELS: Readonly<Record<string, ReferenceModel>> = {
  register: { initial: null, apply: applyRegister },
  'cas-register': { initial: null, apply: applyRegister },
  kv: { initial: null, apply: applyRegister },
  set: { initial: '', apply: applySet },
  'append-list': { initial: '', apply: applyList },
  counter: { initial: 0, apply: applyCounter },
  'grow-counter': { initial: 0, apply: applyCounter },
  queue: { initial: [], apply: applyQueueOrStack },
  stack: { initial: [], apply: applyQueueOrStack },
  'unordered-queue': { initial: [], apply: applyBag },
  mutex: { initial: 'free', apply: applyMutex },
  'reentrant-mutex': { initial: '', apply: applyReentrantLock },
  'fenced-lock': { initial: '-1', apply: applyFencedLock },
  'lease-lock': { initial: { holder: null, mayExpire: false, last: -1 }, apply: applyLeaseLock },
  'lagging-register': { initial: [null], apply: applyLaggingRegister },
  bank: { initial: { log: [] }, apply: (state, op) => applyBank(state, op, 0) },
  'overdraft-bank': { initial: { log: [] }, apply: (state, op) => applyBank(state, op, -Infinity) },
  'unique-ids': { initial: [], apply: applyIdGenerator },
  echo: {
    initial: null,
    apply: (state, { input, output, outcome }) =>
      outcome === 'info' || JSON.stringify(input) === JSON.stringify(output) ? [state] : [],
  },
  'multi-register': { initial: '{}', apply: applyTransaction },
  'txn-kv': { initial: '{}', apply: applyConditionalTxn },
  etcd: { initial: { changes: [], leases: [] }, apply: applyEtcdOperation },
};

export function referenceModel(model: string): ReferenceModel {
  return defined(REFERENCE_MODELS[model], `brute force does not support the model ${model}`);
}

function applyCounter(state: Json, { f, input, output, outcome }: Operation): readonly Json[] {
  const sum = (state as number) + (f === 'read' ? 0 : (input as number));
  return f === 'add' || outcome === 'info' || output === sum ? [sum] : [];
}

function applyMutex(state: Json, { f }: Operation): readonly Json[] {
  if (f === 'acquire') return state === 'free' ? ['held'] : [];
  return state === 'held' ? ['free'] : [];
}

/** The state is the list of all values that the register has held, newest last. */
function applyLaggingRegister(state: Json, operation: Operation): readonly Json[] {
  const held = state as readonly Json[];
  const { f, outcome, output } = operation;
  if (f === 'read') return outcome === 'info' || held.includes(output) ? [held] : [];
  const now = held.at(-1) ?? null;
  return applyRegister(now, operation).map((next) => (next === now ? held : [...held, next]));
}

function applyIdGenerator(state: Json, { output, outcome }: Operation): readonly Json[] {
  const given = state as readonly Json[];
  if (outcome === 'info') return [given];
  return given.includes(output) ? [] : [[...given, output].sort((a, b) => Number(a) - Number(b))];
}

/** The initial balances are those of the first read, with all earlier transfers undone. */
function applyBank(
  state: Json,
  { f, input, output, outcome }: Operation,
  least: number,
): readonly Json[] {
  type Transfer = { readonly from: string; readonly to: string; readonly amount: number };
  type Balances = Readonly<Record<string, number>>;
  const { log, now, sum } = state as {
    readonly log?: readonly Transfer[];
    readonly now?: Balances;
    readonly sum?: number;
  };
  const together = (balances: Balances): number =>
    Object.values(balances).reduce((all, each) => all + each, 0);
  const moved = (balances: Balances, { from, to, amount }: Transfer): Balances | undefined => {
    const [source, target] = [balances[from], balances[to]];
    if (source === undefined || target === undefined || source - amount < least) return undefined;
    return from === to ? balances : { ...balances, [from]: source - amount, [to]: target + amount };
  };
  if (f === 'transfer') {
    const transfer = input as unknown as Transfer;
    if (now === undefined) {
      const moves: unknown = { ...(state as object), log: [...(log ?? []), transfer] };
      return [moves as Json];
    }
    const after = moved(now, transfer);
    return after === undefined ? [] : [{ now: after }];
  }
  if (outcome === 'info') return [state];
  if (typeof output === 'number') {
    const expected = now === undefined ? (sum ?? output) : together(now);
    if (expected !== output) return [];
    return [now === undefined ? { ...(state as object), sum: output } : state];
  }
  const seen = output as Balances;
  if (sum !== undefined && together(seen) !== sum) return [];
  const same = (a: Balances, b: Balances): boolean =>
    Object.keys(a).length === Object.keys(b).length &&
    Object.entries(a).every(([name, balance]) => b[name] === balance);
  if (now !== undefined) return same(now, seen) ? [state] : [];
  const first: Record<string, number> = { ...seen };
  for (const { from, to, amount } of log ?? []) {
    if (first[from] === undefined || first[to] === undefined) return [];
    first[from] += amount;
    first[to] = (first[to] ?? 0) - amount;
  }
  if (Object.values(seen).some((balance) => balance < least)) return [];
  let balances: Balances | undefined = first;
  if (Object.values(first).some((balance) => balance < least)) return [];
  for (const each of log ?? []) balances = balances && moved(balances, each);
  return balances === undefined ? [] : [{ now: seen }];
}

function applyRegister(state: Json, operation: Operation): readonly Json[] {
  const { f, input, output, outcome, applied } = operation;
  const isCertain = outcome === 'ok';
  switch (f) {
    case 'read':
      return !isCertain || jsonEquals(output, state) ? [state] : [];
    case 'get': {
      const isEmpty = output === '' && state === null;
      return !isCertain || jsonEquals(output, state) || isEmpty ? [state] : [];
    }
    case 'write':
    case 'put':
      return [input];
    case 'delete':
      if (isCertain && !applied) return state === null ? [state] : [];
      return [null];
    case 'append':
      if (state !== null && typeof state !== 'string') return isCertain ? [] : [state];
      return [`${state ?? ''}${input as string}`];
    case 'cas': {
      const [from, to] = input as readonly [Json, Json];
      const fits = jsonEquals(from, state);
      if (isCertain && fits !== applied) return [];
      return [fits ? to : state];
    }
    default:
      throw new Error(`brute force does not support the function ${f}`);
  }
}

function jsonEquals(a: Json, b: Json): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** A state is a string of sorted elements, such as `1;3;`. */
function applySet(state: Json, { f, input, output, outcome }: Operation): readonly Json[] {
  const has = (state as string).split(';').filter((each) => each !== '');
  const join = (each: readonly string[]): string =>
    each
      .toSorted()
      .map((one) => `${one};`)
      .join('');
  if (f === 'add') {
    const added = JSON.stringify(input);
    return [has.includes(added) ? state : join([...has, added])];
  }
  if (outcome === 'info') return [state];
  const seen = ((output ?? []) as readonly Json[]).map((each) => JSON.stringify(each));
  return join(seen) === state ? [state] : [];
}

function applyList(state: Json, { f, input, output, outcome }: Operation): readonly Json[] {
  const text = (value: Json): string => `${JSON.stringify(value)};`;
  if (f === 'append') return [(state as string) + text(input)];
  if (outcome === 'info') return [state];
  return ((output ?? []) as readonly Json[]).map(text).join('') === state ? [state] : [];
}

function applyQueueOrStack(state: Json, { f, input, output, outcome }: Operation): readonly Json[] {
  const elements = state as readonly Json[];
  if (f === 'enqueue' || f === 'push') return [[...elements, input]];
  const takeAt = f === 'dequeue' ? 0 : elements.length - 1;
  const rest = elements.toSpliced(takeAt, 1);
  if (outcome === 'info') return [rest];
  if (output === null) return elements.length === 0 ? [state] : [];
  return elements.length > 0 && jsonEquals(elements[takeAt] ?? null, output) ? [rest] : [];
}

function applyBag(state: Json, { f, input, output, outcome }: Operation): readonly Json[] {
  const elements = state as readonly Json[];
  if (f === 'enqueue') return [[...elements, input].sort((a, b) => Number(a) - Number(b))];
  if (outcome === 'ok' && output === null) return elements.length === 0 ? [state] : [];
  // A crashed dequeue may have taken any element.
  return elements.flatMap((element, at) =>
    outcome === 'info' || jsonEquals(element, output) ? [elements.toSpliced(at, 1)] : [],
  );
}

/** A state repeats the name of the owner once for each time that it holds the lock. */
function applyReentrantLock(state: Json, { f, process }: Operation): readonly Json[] {
  const holds = state as string;
  const mine = `p${process} `;
  if (holds !== '' && !holds.startsWith(mine)) return [];
  if (f === 'acquire') return [holds + mine];
  return holds === '' ? [] : [holds.slice(mine.length)];
}

/** A state is the last known token, with the owner if the lock is held: `7` or `7 of 3`. */
function applyFencedLock(state: Json, operation: Operation): readonly Json[] {
  const { f, process, output, outcome } = operation;
  const [token, owner] = (state as string).split(' of ');
  if (f === 'release') return owner === `${process}` ? [`${token}`] : [];
  if (owner !== undefined) return [];
  if (outcome === 'info') return [`${token} of ${process}`];
  return Number(output) > Number(token) ? [`${Number(output)} of ${process}`] : [];
}

interface LeaseState {
  /** The holder's token, or null if the lock is free. A string is an unknown token above `last`. */
  readonly holder: number | string | null;
  readonly mayExpire: boolean;
  readonly last: number;
}

/** Time passes before every operation, so a lease with a time limit may or may not have expired. */
function applyLeaseLock(state: Json, operation: Operation): readonly Json[] {
  const lease = state as unknown as LeaseState;
  const expired = { ...lease, holder: null, mayExpire: false };
  return [lease, ...(lease.mayExpire ? [expired] : [])]
    .flatMap((each) => applyLeaseOperation(each, operation))
    .map(({ holder, mayExpire, last }) => ({ holder, mayExpire, last }));
}

function applyLeaseOperation(lease: LeaseState, operation: Operation): readonly LeaseState[] {
  const { f, input, output, outcome, applied, id } = operation;
  const isCrashed = outcome === 'info';
  if (f === 'acquire') {
    if (lease.holder !== null) return isCrashed || !applied ? [lease] : [];
    if (!applied) return [];
    const mayExpire = input !== null;
    if (isCrashed) return [{ ...lease, holder: `of ${id}`, mayExpire }];
    const token = Number(output);
    return token > lease.last ? [{ holder: token, mayExpire, last: token }] : [];
  }
  const [token, time] = f === 'renew' ? (input as readonly [Json, Json]) : [input, null];
  const named = Number(token);
  const canBeHeld = typeof lease.holder === 'string' ? named > lease.last : lease.holder === named;
  const canBeOther = lease.holder !== named;
  const rest = { mayExpire: time !== null, last: named };
  const accepted = { ...rest, holder: f === 'renew' ? named : null };
  if (isCrashed) return canBeHeld ? [lease, accepted] : [lease];
  if (applied) return canBeHeld ? [accepted] : [];
  return canBeOther ? [lease] : [];
}

type MicroOps = readonly (readonly [f: string, key: string, value: Json])[];

function serializeKeyValues(cells: Record<string, Json>): string {
  const sorted = Object.entries(cells).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify(Object.fromEntries(sorted));
}

/** Conditions apply to the previous state. A crashed transaction has no result to check. */
function applyConditionalTxn(state: Json, operation: Operation): readonly Json[] {
  const { input, output, outcome, applied } = operation;
  const cells = JSON.parse(state as string) as Record<string, Json>;
  const microOps = input as MicroOps;
  const holds = microOps.every(
    ([verb, key, value]) => verb !== 'if' || jsonEquals(cells[key] ?? null, value),
  );
  if (outcome === 'ok' && holds !== applied) return [];
  if (!holds) return [state];
  const results = output as MicroOps;
  for (const [at, [verb, key, value]] of microOps.entries()) {
    if (verb === 'write') cells[key] = value;
    if (verb === 'delete') delete cells[key];
    const isRead = verb === 'read' && outcome === 'ok';
    if (isRead && !jsonEquals(cells[key] ?? null, results[at]?.[2] ?? null)) return [];
  }
  return [serializeKeyValues(cells)];
}

function applyTransaction(state: Json, operation: Operation): readonly Json[] {
  const { input, output, outcome } = operation;
  const cells = JSON.parse(state as string) as Record<string, Json>;
  const micros = (outcome === 'ok' ? output : input) as MicroOps;
  for (const [f, key, value] of micros) {
    if (f === 'write') cells[key] = value;
    else if (outcome === 'ok' && key in cells && !jsonEquals(cells[key] ?? null, value)) return [];
    // A key that was never written may be read as null or as 0.
    else if (outcome === 'ok' && !(key in cells) && value !== null && value !== 0) return [];
  }
  return [serializeKeyValues(cells)];
}
