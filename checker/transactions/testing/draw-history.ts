import { mulberry32 } from '../../testing/generate.ts';
import type { InitialStateAndTiming, SmallMicroOp, SmallTransaction } from './small-history.ts';

/** Returns a seeded generator of integers below a limit. */
export function seededIntGenerator(seed: number): (limit: number) => number {
  const random = mulberry32(Math.imul(seed + 1, 0x9e3779b1));
  return (limit) => Math.floor(random() * limit);
}

/**
 * Generates up to four transactions on two keys. Reads mostly return plausible prefixes of one
 * append order per key, and occasionally an impossible result.
 */
export function generateSmallHistory(seed: number): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const count = 2 + below(3);
  const keys = ['x', 'y'];
  const appends: Record<string, number[]> = { x: [], y: [] };
  const plans = Array.from({ length: count }, (_, transaction) =>
    Array.from({ length: 1 + below(3) }, () => {
      const key = keys[below(2)] ?? 'x';
      if (below(2) === 0) return { key, value: undefined, transaction };
      const value = (appends[key]?.length ?? 0) + 1;
      appends[key]?.push(value);
      return { key, value, transaction };
    }),
  );
  // The append order rarely differs from the transaction order.
  for (const list of Object.values(appends)) {
    const at = below(3 * list.length + 1);
    if (at + 1 < list.length) list.splice(at, 2, list[at + 1] ?? 0, list[at] ?? 0);
    if (below(6) === 0) list.pop();
  }
  const positions = Array.from({ length: 2 * count }, (_, i) => i);
  swapRandomPairs(positions, below, below(2 * count));
  const processes = 1 + below(4);
  const ends: number[] = [];
  return plans.map((plan, i) => {
    const own: Record<string, number> = {};
    const steps = plan.map(({ key, value }): SmallMicroOp => {
      const list = appends[key] ?? [];
      if (value !== undefined) {
        own[key] = list.indexOf(value) + 1;
        return ['append', key, value];
      }
      // Most reads are plausible: they end with the transaction's own append, or are any prefix.
      const length = own[key] !== undefined && below(5) > 0 ? own[key] : below(list.length + 1);
      const seen = list.slice(0, length);
      if (below(60) === 0) seen.reverse();
      return ['r', key, seen];
    });
    const [a = 0, b = 0] = [positions[2 * i], positions[2 * i + 1]];
    const [invoke, complete] = [Math.min(a, b), Math.max(a, b)];
    // A process runs one transaction at a time.
    let process = i % processes;
    if ((ends[process] ?? -1) > invoke) process = i + 10;
    ends[process] = complete;
    const roll = below(12);
    const outcome = roll > 1 ? 'ok' : roll > 0 ? 'info' : 'fail';
    return { process, steps, invoke, complete, outcome };
  });
}

/**
 * Generates three or four transactions, many of them crashed, with appends in random order. Some
 * reads lack an element or swap two. Most such histories are borderline for read uncommitted.
 */
export function generateDirtyReadHistory(seed: number): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const lists = ['x', 'y'].map((key) => ({ key, values: [] as number[] }));
  const plans = Array.from({ length: 3 + below(2) }, () =>
    Array.from({ length: 2 + below(3) }, () => {
      const list = lists[below(2)] as (typeof lists)[number];
      return { list, value: below(2) === 0 ? list.values.push(list.values.length + 1) : undefined };
    }),
  );
  for (const { values } of lists) swapRandomPairs(values, below, below(2));
  return plans.map((plan, i) => ({
    process: i,
    steps: plan.map(({ list: { key, values }, value }): SmallMicroOp => {
      if (value !== undefined) return ['append', key, value];
      const seen = values.slice(0, below(values.length + 2));
      if (below(12) === 0) seen.splice(below(seen.length), 1);
      if (below(12) === 0) swapRandomPairs(seen, below, Math.min(1, seen.length));
      if (below(40) === 0) seen.push(seen[0] ?? 99);
      return ['r', key, seen];
    }),
    outcome: (['ok', 'ok', 'ok', 'ok', 'info', 'info', 'fail'] as const)[below(7)] ?? 'ok',
    invoke: i,
    complete: plans.length + i,
  }));
}

/**
 * Generates three to five concurrent transactions that read empty keys and append to others. No
 * append is read, so on lists only the write-order search can decide snapshot isolation.
 */
export function generateUnreadAppends(seed: number): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const count = 3 + below(3);
  return Array.from({ length: count }, (_, i) => ({
    process: i,
    steps: [
      ['r', `k${(i + 1 + below(count - 1)) % count}`, []],
      ['append', `k${i}`, 1],
      ...['x', 'y', 'z'].flatMap((key): SmallMicroOp[] =>
        below(5) < 2 ? [['append', key, i + 1]] : [],
      ),
    ],
    outcome: 'ok',
    invoke: i,
    complete: count + i,
  }));
}

/**
 * Gives the keys of a history a known or unknown initial state, and sometimes removes real time.
 * Most reads start with that state, but some lack part of it or start with another.
 */
export function addRandomInitialState(
  seed: number,
  plain: readonly SmallTransaction[],
): { readonly small: readonly SmallTransaction[]; readonly setting: InitialStateAndTiming } {
  const below = seededIntGenerator(~seed);
  const states = [[], [0], [0], [100, 101]];
  const drawState = (): readonly number[] => states[below(states.length)] ?? [];
  const actual = new Map(['x', 'y', 'z'].map((key) => [key, drawState()]));
  const small = plain.map((transaction) => ({
    ...transaction,
    steps: transaction.steps.map((step): SmallMicroOp => {
      if (step[0] === 'append') return step;
      const state = actual.get(step[1]) ?? [];
      const wrong = [drawState(), state.slice(0, -1), [...state, 102]];
      return ['r', step[1], [...(wrong[below(60)] ?? state), ...step[2]]];
    }),
  }));
  const initial = actual.entries().map(([key, state]) => [key, below(3) ? state : 'unknown']);
  return {
    small,
    setting: { initial: Object.fromEntries(initial), lacksRealTime: below(2) === 0 },
  };
}

function swapRandomPairs(list: number[], below: (limit: number) => number, swaps: number): void {
  for (let i = 0; i < swaps; i++) {
    const [a, b] = [below(list.length), below(list.length)];
    [list[a], list[b]] = [list[b] ?? 0, list[a] ?? 0];
  }
}

/**
 * Generates five or six transactions with blind writes to three keys. Reads see earlier writes, but
 * not always the newest. On registers, the write order is mostly unknown, so the search decides.
 */
export function generateBlindWrites(seed: number): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const lists = ['x', 'y', 'z'].map((key) => ({ key, values: [] as number[] }));
  return Array.from({ length: 5 + below(2) }, (_, i) => {
    const steps = lists.flatMap(({ key, values }): SmallMicroOp[] => {
      if (below(4) === 0) return [];
      if (values.length === 0 || below(2) === 0)
        return [['append', key, values.push(values.length + 1)]];
      return [['r', key, values.slice(0, 1 + below(values.length))]];
    });
    const complete = 2 * (i + below(4)) + 1 + i / 10;
    return { process: i % 4, steps, outcome: 'ok', invoke: 2 * i, complete };
  });
}

/**
 * Generates four to six transactions in up to three sessions. A read mostly returns the newest value
 * or the one before, so the histories are borderline for the levels up to causal consistency.
 */
export function generateStaleReads(seed: number): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const lists = ['x', 'y', 'z'].slice(below(2)).map((key) => ({ key, values: [] as number[] }));
  const count = 4 + below(2) + Number(below(8) === 0);
  const transactions = Array.from({ length: count }, (_, i) => {
    const written = new Set<string>();
    const steps = Array.from({ length: 1 + below(3) }, (): SmallMicroOp => {
      const { key, values } = lists[below(lists.length)] as (typeof lists)[number];
      if (written.has(key)) return ['r', key, [...values]];
      if (below(count) < i)
        return ['r', key, values.slice(0, Math.max(0, values.length - ((below(5) >> 1) % 2)))];
      written.add(key);
      return ['append', key, values.push(values.length + 1)];
    });
    return { process: below(3), steps, outcome: below(15) === 0 ? 'info' : 'ok' } as const;
  });
  // The sessions sometimes contradict the order of the writes.
  const times = transactions.map((_, i) => 2 * i);
  swapRandomPairs(times, below, Number(below(3) === 0));
  return transactions.map((one, i) => ({
    ...one,
    invoke: times[i] ?? 0,
    complete: (times[i] ?? 0) + 1,
  }));
}

/**
 * Generates a strictly serializable register history without aborts, as in etcd: each transaction
 * takes effect atomically between its invocation and its completion. Some transactions crash.
 */
export function generateSerialHistory(
  seed: number,
  { transactions, processes, keys }: Record<'transactions' | 'processes' | 'keys', number>,
): readonly SmallTransaction[] {
  const below = seededIntGenerator(seed);
  const registers = new Map<string, readonly number[]>();
  const clients = Array.from({ length: processes }, (_, process) => ({ process, free: 0 }));
  const done: SmallTransaction[] = [];
  let values = 0;
  for (let now = 1; done.length < transactions; now++) {
    const client = clients[below(processes)];
    if (client === undefined || client.free > now) continue;
    const outcome = below(30) === 0 ? 'info' : 'ok';
    const isApplied = outcome === 'ok' || below(2) === 0;
    const steps = Array.from({ length: 1 + below(4) }, (): SmallMicroOp => {
      const key = `k${below(keys)}`;
      if (below(2) === 0) return ['r', key, registers.get(key) ?? []];
      values++;
      if (isApplied) registers.set(key, [values]);
      return ['append', key, values];
    });
    const complete = now + below(processes) + 0.25;
    done.push({ process: client.process, steps, outcome, invoke: client.free, complete });
    client.free = complete + 0.25;
    if (outcome === 'info') client.process += processes;
  }
  return done;
}
