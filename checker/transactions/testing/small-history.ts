import { defined } from '../../assert.ts';
import { checkTransactions, type TransactionVerdict } from '../check.ts';
import type { TransactionHistory } from '../history.ts';
import { TransactionReader } from '../reader.ts';

/** A micro-operation, such as `['append', 'x', 1]` or `['r', 'x', [1]]`. */
export type SmallMicroOp =
  | readonly ['append', key: string, value: number]
  | readonly ['r', key: string, values: readonly number[], mark?: 'range'];

export interface SmallTransaction {
  readonly process: number;
  readonly steps: readonly SmallMicroOp[];
  readonly outcome: 'ok' | 'info' | 'fail';
  /** The positions of the invocation and the completion. All event positions are distinct. */
  readonly invoke: number;
  readonly complete: number;
}

export const STORED_OBJECT_TYPES = ['lists', 'registers'] as const;
export type StoredObjectType = (typeof STORED_OBJECT_TYPES)[number];

/**
 * Formats the events as JSON lines. On registers, an append becomes a write and a read returns the
 * last element. A key that consists of digits becomes a number.
 */
export function toJsonLines(
  transactions: readonly SmallTransaction[],
  objects: StoredObjectType = 'lists',
): string {
  const events = transactions.flatMap(({ process, steps: ofLists, outcome, invoke, complete }) => {
    const steps = ofLists.map(([f, name, value, ...mark]) => {
      const key = /^\d+$/.test(name) ? Number(name) : name;
      if (objects === 'lists') return [f, key, value, ...mark];
      return f === 'r' ? [f, key, value.at(-1) ?? null, ...mark] : ['w', key, value];
    });
    const requested = steps.map((step) =>
      step[0] === 'r' ? ['r', step[1], null, ...step.slice(3)] : step,
    );
    const value = outcome === 'ok' ? steps : requested;
    return [
      { at: invoke, event: { type: 'invoke', process, f: 'txn', value: requested } },
      { at: complete, event: { type: outcome, process, f: 'txn', value } },
    ];
  });
  return events
    .toSorted((a, b) => a.at - b.at)
    .map(({ event }, index) => `${JSON.stringify({ index, ...event })}\n`)
    .join('');
}

export interface HistoryWithVerdict {
  readonly history: TransactionHistory;
  readonly verdict: TransactionVerdict;
}

/** Parses a transaction history, and throws if it is malformed. */
export function parseHistoryText(text: string | Uint8Array): TransactionHistory {
  const reader = new TransactionReader();
  const error = reader.push(typeof text === 'string' ? new TextEncoder().encode(text) : text);
  if (error !== undefined) throw new Error(`${error.line}: ${error.message}`);
  const read = reader.finish();
  if (!read.ok) throw new Error(`${read.error.line}: ${read.error.message}`);
  return read.history;
}

/** The facts about a history other than its transactions. */
export interface InitialStateAndTiming {
  /** The initial state of each key, by name. A register holds the last element of its list. */
  readonly initial?: Readonly<Record<string, readonly number[] | 'unknown'>>;
  readonly lacksRealTime?: boolean;
}

export function buildHistory(
  transactions: readonly SmallTransaction[],
  objects: StoredObjectType,
  { initial = {}, lacksRealTime = false }: InitialStateAndTiming = {},
): TransactionHistory {
  const history = parseHistoryText(toJsonLines(transactions, objects));
  const states = new Map<number, readonly number[] | 'unknown'>();
  for (let key = 0; key < history.keys; key++) {
    const state = initial[history.nameOfKey(key)];
    if (state === undefined) continue;
    // A small natural number is its own value id.
    states.set(key, state === 'unknown' || objects === 'lists' ? state : state.slice(-1));
  }
  return { ...history, hasRegisters: objects === 'registers', initial: states, lacksRealTime };
}

/** Parses and checks a history, and throws if it is malformed. */
export function parseAndCheckHistory(text: string | Uint8Array): HistoryWithVerdict {
  const history = parseHistoryText(text);
  const verdict = checkTransactions(history);
  if ('message' in verdict) throw new Error(`${verdict.line}: ${verdict.message}`);
  return { history, verdict };
}

/**
 * Parses transactions in a short notation: `ax1 rx1,2` appends 1 to x and reads x as `[1 2]`. The
 * prefix `!` marks an aborted transaction, `?` an unknown outcome, and `2:` process 2. `wx1` equals
 * `ax1`, for register histories, and `Rx1` is a read in a range. By default, each transaction has its own process, and they run
 * sequentially unless `isConcurrent` is set.
 */
export function parseTransactionShorthand(
  texts: readonly string[],
  { isConcurrent = false }: { readonly isConcurrent?: boolean } = {},
): readonly SmallTransaction[] {
  return texts.map((text, i) => ({
    process: Number(/^(\d+):/.exec(text)?.[1] ?? 100 + i),
    outcome: text.startsWith('!') ? 'fail' : text.startsWith('?') ? 'info' : 'ok',
    steps: text
      .replace(/^(?:[!?]|\d+:)/, '')
      .split(' ')
      .map((step): SmallMicroOp => {
        const key = defined(step[1], 'a key');
        const values = step.slice(2) === '' ? [] : step.slice(2).split(',').map(Number);
        if (step.startsWith('R')) return ['r', key, values, 'range'];
        return !step.startsWith('r') ? ['append', key, values[0] ?? 0] : ['r', key, values];
      }),
    invoke: isConcurrent ? i : 2 * i,
    complete: isConcurrent ? texts.length + i : 2 * i + 1,
  }));
}
