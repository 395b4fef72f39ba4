import type { Json } from '../../../../checker/index.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';

export const GENERATED_WORKLOAD_KINDS = [
  'registers',
  'lists',
  'list transactions',
  'register transactions',
] as const;
export type GeneratedWorkloadKind = (typeof GENERATED_WORKLOAD_KINDS)[number];

/** An operation of a generated history. No two events have the same timestamp. */
export interface GeneratedOperation {
  readonly client: number;
  readonly f: string;
  readonly key: Json;
  readonly input: Json;
  readonly output: Json;
  readonly outcome: 'ok' | 'fail' | 'info';
  readonly start: number;
  readonly end: number;
}

/** Generated operations in invocation order. They need not be linearizable. */
export interface GeneratedHistory {
  readonly kind: GeneratedWorkloadKind;
  readonly operations: readonly GeneratedOperation[];
}

const ORDINARY_SAMPLE_KEYS: readonly Json[] = ['x', 'y', 0, 7, 'k-1'];
const EDGE_CASE_KEYS: readonly Json[] = [
  '7',
  ['users', 7],
  { id: 1, table: 't' },
  'é "q"',
  -3,
  'nil',
  true,
];

export function generateRandomHistory(random: SeededRandomGenerator): GeneratedHistory {
  const kind = random.pick(GENERATED_WORKLOAD_KINDS);
  const isOdd = random.float() < 0.4;
  const keys = isOdd ? [...ORDINARY_SAMPLE_KEYS, ...EDGE_CASE_KEYS] : ORDINARY_SAMPLE_KEYS;
  let count = 0;
  const fresh = (): Json => {
    const n = ++count;
    const odd: readonly Json[] = [-n, n + 0.5, `${n}`, `v ${n}`, { n, name: 'a' }, 2 ** 40 + n];
    return isOdd && random.float() < 0.5 ? random.pick(odd) : n;
  };
  const list = (): Json => Array.from({ length: random.integer(0, 4) }, fresh);
  const single = (): Json => (random.float() < 0.3 ? null : fresh());
  const call = (): Pick<GeneratedOperation, 'f' | 'key' | 'input' | 'output'> => {
    const key = random.pick(keys);
    const isRead = random.float() < 0.5;
    if (kind === 'lists' || kind === 'registers') {
      const value = kind === 'registers' && random.float() < 0.2 ? [fresh(), fresh()] : fresh();
      if (isRead)
        return { f: 'read', key, input: null, output: kind === 'lists' ? list() : single() };
      const f = kind === 'lists' ? 'append' : Array.isArray(value) ? 'cas' : 'write';
      return { f, key, input: value, output: value };
    }
    const isOfLists = kind === 'list transactions';
    const output = Array.from({ length: random.integer(1, 4) }, (): readonly Json[] =>
      count > 0 && random.float() < 0.5
        ? ['r', random.pick(keys), isOfLists ? list() : single()]
        : [isOfLists ? 'append' : 'w', random.pick(keys), fresh()],
    );
    const input = output.map((step) => (step[0] === 'r' ? step.with(2, null) : step));
    return { f: 'txn', key: null, input, output };
  };
  const clients = random.integer(1, 4);
  const free = Array.from({ length: clients }, () => 0);
  const used = new Set<number>();
  const after = (time: number): number => {
    let next = time + random.integer(1, 30);
    while (used.has(next)) next++;
    used.add(next);
    return next;
  };
  const operations = Array.from({ length: random.integer(1, 14) }, (): GeneratedOperation => {
    const client = random.integer(0, clients - 1);
    const start = after(free[client] ?? 0);
    const end = after(start);
    free[client] = end;
    return { client, start, end, outcome: random.pick(WEIGHTED_OUTCOME_CHOICES), ...call() };
  });
  return { kind, operations: operations.toSorted((a, b) => a.start - b.start) };
}

const WEIGHTED_OUTCOME_CHOICES = ['ok', 'ok', 'ok', 'ok', 'ok', 'fail', 'info'] as const;
