// Every form of statement that an anomaly explanation can contain, with the facts that it asserts.
// The facts are checked against the generated transactions, without any checker code.
import { visibleValues } from './brute-force.ts';
import type { StoredObjectType, InitialStateAndTiming, SmallTransaction } from './small-history.ts';

/** A write, or a read with a known result. A register read has at most one value. */
interface KeyAccess {
  readonly isWrite: boolean;
  readonly values: readonly number[];
}

/** The facts about one key, for the transactions T1, T2 and so on of one anomaly. */
export class KeyAccessQueries {
  readonly #context: FactCheckContext;
  readonly #key: string;
  readonly initial: readonly number[] | 'unknown';

  constructor(context: FactCheckContext, key: string) {
    this.#context = context;
    this.#key = key;
    const initial = context.setting.initial?.[key] ?? [];
    this.initial = initial === 'unknown' ? initial : visibleValues(initial, context.objects);
  }

  transactionNamed(name: string): SmallTransaction {
    const found = this.#context.named[Number(name.slice(1)) - 1];
    if (found === undefined) throw new Error(`${name} is not among the transactions`);
    return found;
  }

  /** Returns true if a transaction has accesses that match the patterns, in order. */
  hasAccessSequence(name: string, ...patterns: readonly KeyAccessPredicate[]): boolean {
    let matched = 0;
    for (const access of this.#accessesOf(name)) {
      if (patterns[matched]?.(access) === true) matched++;
    }
    return matched === patterns.length;
  }

  listReadResults(name?: string): readonly (readonly number[])[] {
    return this.#accessesOf(name).flatMap(({ isWrite, values }) => (isWrite ? [] : [values]));
  }

  writtenValues(name?: string): readonly number[] {
    return this.#accessesOf(name).flatMap(({ isWrite, values }) => (isWrite ? values : []));
  }

  /** Returns true if a register can have had this initial value. */
  mayBeInitial(value: string): boolean {
    if (this.initial === 'unknown') return !this.writtenValues().includes(Number(value));
    return value === String(this.initial[0] ?? 'nil');
  }

  /** Returns the accesses to the key of the named transaction, or else of all transactions. */
  #accessesOf(name?: string): readonly KeyAccess[] {
    const { all, objects } = this.#context;
    return (name === undefined ? all : [this.transactionNamed(name)]).flatMap(
      ({ steps, outcome }) =>
        steps.flatMap(([f, key, value]): KeyAccess[] => {
          if (key !== this.#key) return [];
          if (f === 'append') return [{ isWrite: true, values: [value] }];
          return outcome === 'ok'
            ? [{ isWrite: false, values: visibleValues(value, objects) }]
            : [];
        }),
    );
  }
}

export interface FactCheckContext {
  readonly all: readonly SmallTransaction[];
  /** The transactions that the explanation calls T1, T2 and so on. */
  readonly named: readonly SmallTransaction[];
  readonly objects: StoredObjectType;
  readonly setting: InitialStateAndTiming;
}

export function formatList(values: readonly number[]): string {
  return `[${(values.length > 12 ? [...values.slice(0, 6), '…', ...values.slice(-6)] : values).join(' ')}]`;
}

type KeyAccessPredicate = (access: KeyAccess) => boolean;

const anyWrite: KeyAccessPredicate = ({ isWrite }) => isWrite;
const wrote =
  (value: string): KeyAccessPredicate =>
  (entry) =>
    entry.isWrite && entry.values[0] === Number(value);
const read =
  (holds: (values: readonly number[]) => boolean): KeyAccessPredicate =>
  (entry) =>
    !entry.isWrite && holds(entry.values);
const isShownAs = (values: readonly number[], text: string): boolean =>
  text === formatList(values) || (values.length < 2 && text === String(values[0] ?? 'nil'));
const readAs = (text: string): KeyAccessPredicate => read((values) => isShownAs(values, text));
const readWith = (value: string): KeyAccessPredicate =>
  read((values) => values.includes(Number(value)));

/** The values of a form's placeholders, as strings. */
export type PlaceholderValues = Readonly<
  Record<'t' | 'u' | 'a' | 'b' | 'n' | 'l' | 'm' | 'i' | 'j', string>
>;

export interface StatementTemplate {
  /** `{t}` and `{u}` are transactions, `{k}` is the key, `{a}` and `{b}` are values, `{n}` is a number, and the others are lists. */
  readonly text: string;
  readonly holds: (
    key: KeyAccessQueries,
    fields: PlaceholderValues,
    context: FactCheckContext,
  ) => boolean;
}

/** The form of the statement for an edge from `{t}` to `{u}`. */
export interface EdgeStatementTemplate extends StatementTemplate {
  readonly type: string;
  /** For an edge that needs `{a}` written before `{b}`: whether the history proves that order. */
  readonly isOrderShown?: (key: KeyAccessQueries, fields: PlaceholderValues) => boolean;
}

function endedBefore(key: KeyAccessQueries, { t, u }: PlaceholderValues): boolean {
  const first = key.transactionNamed(t);
  return first.outcome === 'ok' && first.complete < key.transactionNamed(u).invoke;
}

export const EDGE_TEMPLATES: readonly EdgeStatementTemplate[] = [
  {
    type: 'session',
    text: '{t} ended before {u} began, in the same process',
    holds: (key, f) =>
      endedBefore(key, f) &&
      key.transactionNamed(f.t).process === key.transactionNamed(f.u).process,
  },
  {
    type: 'real-time',
    text: '{t} ended before {u} began',
    holds: (key, f, { setting }) => endedBefore(key, f) && setting.lacksRealTime !== true,
  },
  ...['appended', 'wrote'].map((verb): EdgeStatementTemplate => ({
    type: 'write-read',
    text: `{t} ${verb} {a} to {k}, and {u} read that value`,
    holds: (key, { t, u, a }) =>
      key.hasAccessSequence(t, wrote(a)) && key.hasAccessSequence(u, readWith(a)),
  })),
  {
    type: 'write-write',
    text: '{t} appended {a} to {k} before {u} appended {b} to it',
    holds: (key, { t, u, a, b }) =>
      key.hasAccessSequence(t, wrote(a)) && key.hasAccessSequence(u, wrote(b)),
    isOrderShown: (key, { a, b }) =>
      key
        .listReadResults()
        .some((list) => list.includes(+a) && !list.slice(0, list.indexOf(+a)).includes(+b)),
  },
  {
    type: 'write-write',
    text: '{t} wrote {a} to {k} before {u} wrote {b} to it',
    holds: (key, { t, u, a, b }) =>
      key.hasAccessSequence(t, wrote(a)) && key.hasAccessSequence(u, wrote(b)),
    isOrderShown: (key, { u, a, b }) => key.hasAccessSequence(u, readAs(a), wrote(b)),
  },
  {
    type: 'read-write',
    text: '{t} read {k} before {u} appended {b} to it',
    holds: (key, { t, u, b }) =>
      key.listReadResults(t).some((list) => !list.includes(+b)) &&
      key.hasAccessSequence(u, wrote(b)),
  },
  {
    type: 'read-write',
    text: '{t} read {k} as {a} before {u} wrote {b} to it',
    holds: (key, { t, u, a, b }) =>
      key.hasAccessSequence(t, readAs(a)) && key.hasAccessSequence(u, wrote(b)),
    isOrderShown: (key, { u, a, b }) =>
      key.mayBeInitial(a) || key.hasAccessSequence(u, readAs(a), wrote(b)),
  },
];

/** The forms that introduce the cycle that would arise if `{b}` were written before `{a}`. */
export const WRITE_ORDER_TEMPLATES: readonly StatementTemplate[] = [
  '',
  'in those alternative orders, ',
].flatMap((scope): StatementTemplate[] => [
  {
    text: `${scope}{a} was written to {k} before {b}, because the opposite order creates this cycle`,
    holds: (key, { a, b }) =>
      a !== b && [+a, +b].every((value) => key.writtenValues().includes(value)),
  },
  {
    text: `${scope}no transaction read {a} or {b} in {k}. If {b} was appended first, this cycle arises instead`,
    holds: (key, { a, b }) =>
      [+a, +b].every(
        (value) =>
          key.writtenValues().includes(value) && !key.listReadResults().flat().includes(value),
      ),
  },
]);

const UNKNOWN_OUTCOME_TEXT =
  'is unknown. If it aborted, a transaction read aborted data (G1a), which also violates read-committed';

function isCrashedButObserved(
  name: string,
  facts: KeyAccessQueries,
  context: FactCheckContext,
  only?: string,
): boolean {
  const { outcome, steps } = facts.transactionNamed(name);
  const isSeen = steps.some(
    ([f, key, value]) =>
      f === 'append' &&
      (only === undefined || value === +only) &&
      new KeyAccessQueries(context, key).listReadResults().flat().includes(value),
  );
  return outcome === 'info' && isSeen;
}

export const UNKNOWN_OUTCOME_TEMPLATES: readonly StatementTemplate[] = [
  {
    text: `the outcome of {t} ${UNKNOWN_OUTCOME_TEXT}`,
    holds: (key, { t }, context) => isCrashedButObserved(t, key, context),
  },
  {
    text: `the outcome of {t}, which appended {a}, ${UNKNOWN_OUTCOME_TEXT}`,
    holds: (key, { t, a }, context) => isCrashedButObserved(t, key, context, a),
  },
];

/** Returns the forms for two contradictory reads, by two transactions or by one. */
function conflictingReadTemplates(
  value: readonly [string, string],
  why: string,
  differ: (
    a: readonly number[],
    b: readonly number[],
    key: KeyAccessQueries,
    fields: PlaceholderValues,
  ) => boolean,
): readonly StatementTemplate[] {
  return ['T2', 'also'].map((second) => ({
    text: `T1 read {k} as {${value[0]}} and ${second} as {${value[1]}}: ${why}`,
    holds(key, fields) {
      const shownAs = (name: string, field: string): readonly (readonly number[])[] =>
        key
          .listReadResults(name)
          .filter((values) => isShownAs(values, fields[field as keyof PlaceholderValues]));
      const others = shownAs(second === 'T2' ? 'T2' : 'T1', value[1]);
      return shownAs('T1', value[0]).some((a) => others.some((b) => differ(a, b, key, fields)));
    },
  }));
}

function takeUnwrittenValues(values: readonly number[], key: KeyAccessQueries): readonly number[] {
  const end = values.findIndex((value) => key.writtenValues().includes(value));
  return end < 0 ? values : values.slice(0, end);
}

const isAborted = (key: KeyAccessQueries, name: string): boolean =>
  key.transactionNamed(name).outcome === 'fail';

/** The statement forms of the anomalies that are not cycles, by anomaly name. */
export const TEMPLATES_BY_ANOMALY: Readonly<Record<string, readonly StatementTemplate[]>> = {
  G1a: [
    {
      text: 'T1 read {a} in {k}, which T2 had appended, and T2 was aborted',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readWith(a)) &&
        key.hasAccessSequence('T2', wrote(a)) &&
        isAborted(key, 'T2'),
    },
    {
      text: 'T1 read {k} as {a}, which T2 had written, and T2 was aborted',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readAs(a)) &&
        key.hasAccessSequence('T2', wrote(a)) &&
        isAborted(key, 'T2'),
    },
  ],
  G1b: [
    {
      text: 'T1 read {a} in {k}, which T2 had appended, but not {b}, which T2 appended next',
      holds: (key, { a, b }) =>
        key.listReadResults('T1').some((list) => list.includes(+a) && !list.includes(+b)) &&
        key.writtenValues('T2').some((value, i, all) => value === +a && all[i + 1] === +b),
    },
    {
      text: 'T1 read {k} as {a}, which T2 had written, and T2 then overwrote that value',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readAs(a)) && key.hasAccessSequence('T2', wrote(a), anyWrite),
    },
  ],
  'dirty-update': [
    {
      text: 'T1 appended {b} to {k} after {a} and committed; T2 had appended {a} and was aborted',
      holds: (key, { a, b }) =>
        key.hasAccessSequence('T1', wrote(b)) &&
        key.transactionNamed('T1').outcome === 'ok' &&
        key.hasAccessSequence('T2', wrote(a)) &&
        isAborted(key, 'T2') &&
        key
          .listReadResults()
          .some((list) => list.includes(+a) && list.indexOf(+a) < list.indexOf(+b)),
    },
    {
      text: 'T1 read {a} in {k}, appended to that list and committed; T2 had appended that value and was aborted',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readWith(a), anyWrite) &&
        key.hasAccessSequence('T2', wrote(a)) &&
        isAborted(key, 'T2'),
    },
    {
      text: 'T1 read {k} as {a}, updated it and committed; T2 had written that value and was aborted',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readAs(a), anyWrite) &&
        key.hasAccessSequence('T2', wrote(a)) &&
        isAborted(key, 'T2'),
    },
  ],
  'lost-update': [
    {
      text: 'T1 and T2 read the same version of {k}, and both then appended to it',
      holds: (key) =>
        key.listReadResults('T1').some((list) => {
          const readSameList = read((entry) => entry.join() === list.join());
          return ['T1', 'T2'].every((name) => key.hasAccessSequence(name, readSameList, anyWrite));
        }),
    },
    {
      text: 'T1 and T2 read {k} as {a}, and both then wrote to it',
      holds: (key, { a }) =>
        ['T1', 'T2'].every((name) => key.hasAccessSequence(name, readAs(a), anyWrite)),
    },
  ],
  internal: [
    {
      text: 'T1 read {a} in {k} before appending that value itself',
      holds: (key, { a }) => key.hasAccessSequence('T1', readWith(a), wrote(a)),
    },
    {
      text: 'T1 appended {a} to {k} and then read {l}, which does not end with {a}',
      holds(key, { a, l }) {
        const readOtherEnd = read((list) => formatList(list) === l && list.at(-1) !== +a);
        return key.hasAccessSequence('T1', wrote(a), readOtherEnd);
      },
    },
    {
      text: 'T1 read {k} twice and got different lists',
      holds: (key) => new Set(key.listReadResults('T1').map(String)).size > 1,
    },
    {
      text: 'T1 read {k} as {a} before writing that value itself',
      holds: (key, { a }) => key.hasAccessSequence('T1', readAs(a), wrote(a)),
    },
    {
      text: 'T1 wrote {k} as {a}, and then read {k} as {b}',
      holds: (key, { a, b }) => a !== b && key.hasAccessSequence('T1', wrote(a), readAs(b)),
    },
    {
      text: 'T1 read {k} as {a}, and then {k} as {b}',
      holds: (key, { a, b }) => a !== b && key.hasAccessSequence('T1', readAs(a), readAs(b)),
    },
  ],
  'incompatible-order': [
    ...conflictingReadTemplates(
      ['l', 'm'],
      'neither is a prefix of the other (element {n} is {a} and {b})',
      (one, other, _, { n, a, b }) => a !== b && one[+n - 1] === +a && other[+n - 1] === +b,
    ),
    {
      text: 'T1 appended {a} to {k} and then {b} to {k}, but reads show only the second',
      holds(key, { a, b }) {
        const seen = key.listReadResults().flat();
        return (
          key.hasAccessSequence('T1', wrote(a), wrote(b)) && seen.includes(+b) && !seen.includes(+a)
        );
      },
    },
    {
      text: 'T1 appended {a} to {k} and then {b} to {k}, but reads show them in the opposite order',
      holds: (key, { a, b }) =>
        key.hasAccessSequence('T1', wrote(a), wrote(b)) &&
        key
          .listReadResults()
          .some((list) => list.includes(+b) && list.indexOf(+b) < list.indexOf(+a)),
    },
  ],
  'duplicate-elements': [
    {
      text: 'T1 read {a} in {k} twice, although it was appended only once',
      holds: (key, { a }) =>
        key.writtenValues().includes(+a) &&
        key.listReadResults('T1').some((list) => list.indexOf(+a) < list.lastIndexOf(+a)),
    },
  ],
  'unwritten-element': [
    {
      text: 'T1 read {a} in {k} although no transaction appended it',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readWith(a)) && !key.writtenValues().includes(+a),
    },
    {
      text: 'T1 read {k} as {a}, which no transaction wrote',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readAs(a)) &&
        !key.writtenValues().includes(+a) &&
        !key.mayBeInitial(a),
    },
  ],
  'wrong-initial-state': [
    {
      text: 'T1 read {k} as nil, but its initial value is {a}',
      holds: (key, { a }) =>
        key.hasAccessSequence('T1', readAs('nil')) &&
        key.initial !== 'unknown' &&
        key.initial[0] === +a,
    },
    {
      text: 'T1 read {k} as {l}, which does not start with its initial state {i}',
      holds(key, { l, i }) {
        const { initial } = key;
        if (initial === 'unknown' || formatList(initial) !== i) return false;
        const lists = key.listReadResults('T1').filter((list) => formatList(list) === l);
        return lists.some((list) => initial.some((entry, at) => entry !== list[at]));
      },
    },
    ...conflictingReadTemplates(
      ['a', 'b'],
      'no transaction wrote either value, and a key has only one initial state',
      (_, __, key, { a, b }) => a !== b && key.mayBeInitial(a) && key.mayBeInitial(b),
    ),
    ...conflictingReadTemplates(
      ['l', 'm'],
      'they start from different initial states, {i} and {j}',
      (one, other, key, { i, j }) =>
        i !== j &&
        formatList(takeUnwrittenValues(one, key)) === i &&
        formatList(takeUnwrittenValues(other, key)) === j,
    ),
  ],
};
