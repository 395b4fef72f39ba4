import { type Level, LEVELS } from '../levels.ts';
import { listWeakLevels, precedesInSameProcess } from './weak-levels.ts';
import type {
  StoredObjectType,
  InitialStateAndTiming,
  SmallMicroOp,
  SmallTransaction,
} from './small-history.ts';

type ListsByKey = ReadonlyMap<string, readonly number[]>;

/** Without real time, these levels are violated if their session variant is, else unknown. */
const SESSION_VARIANT_BY_LEVEL: Partial<Record<Level, Level>> = {
  'strong-snapshot-isolation': 'strong-session-snapshot-isolation',
  'strict-serializable': 'strong-session-serializable',
};

/** Decides every level by trying all initial states, outcomes, orders and schedules. */
export function levelsByBruteForce(
  all: readonly SmallTransaction[],
  objects: StoredObjectType,
  setting: InitialStateAndTiming = {},
): Readonly<Partial<Record<Level, boolean>>> {
  const satisfied = new Set<Level>();
  for (const initial of enumerateInitialStates(all, objects, setting)) {
    for (const decided of enumerateCrashOutcomes(all)) {
      for (const level of levelsSatisfiedFrom(initial, decided, objects)) satisfied.add(level);
    }
  }
  const verdicts = LEVELS.map((level) => {
    const weaker = setting.lacksRealTime === true ? SESSION_VARIANT_BY_LEVEL[level] : undefined;
    return [
      level,
      weaker === undefined ? satisfied.has(level) : satisfied.has(weaker) ? undefined : false,
    ];
  });
  return Object.fromEntries(verdicts);
}

/** Enumerates the outcomes: each crashed transaction committed (and stays `info`) or aborted. */
function enumerateCrashOutcomes(
  all: readonly SmallTransaction[],
): readonly (readonly SmallTransaction[])[] {
  let histories = [all];
  for (const [i, transaction] of all.entries()) {
    if (transaction.outcome !== 'info') continue;
    const aborted = { ...transaction, outcome: 'fail' } as const;
    histories = histories.flatMap((history) => [history, history.with(i, aborted)]);
  }
  return histories;
}

/** Enumerates the initial states. An unknown state is empty, or an unwritten prefix of a read. */
function enumerateInitialStates(
  all: readonly SmallTransaction[],
  objects: StoredObjectType,
  { initial = {} }: InitialStateAndTiming,
): readonly ListsByKey[] {
  const written = valuesWrittenBy(all);
  const reads = all.flatMap(({ steps }) => steps).filter((step) => step[0] === 'r');
  let states: readonly ListsByKey[] = [new Map()];
  for (const [key, given] of Object.entries(initial)) {
    const prefixes = reads
      .flatMap(([, read, values]) => (read === key ? [visibleValues(values, objects)] : []))
      .flatMap((values) => values.map((_, i) => values.slice(0, i + 1)))
      .filter((values) => values.every((value) => !written.has(`${key} ${value}`)));
    const distinct = new Map(prefixes.map((values) => [values.join(), values]));
    const candidates =
      given === 'unknown' ? [[], ...distinct.values()] : [visibleValues(given, objects)];
    states = states.flatMap((state) => candidates.map((list) => new Map(state).set(key, list)));
  }
  return states;
}

/** Returns the levels satisfied from an initial state, which is first stripped from every read. */
function levelsSatisfiedFrom(
  initial: ListsByKey,
  recorded: readonly SmallTransaction[],
  objects: StoredObjectType,
): ReadonlySet<Level> {
  let isPossible = true;
  const all = recorded.map((transaction) => ({
    ...transaction,
    steps: transaction.steps.map((step): SmallMicroOp => {
      if (step[0] === 'append' || transaction.outcome !== 'ok') return step;
      const [seen, state] = [visibleValues(step[2], objects), initial.get(step[1]) ?? []];
      if (state.every((value, i) => seen[i] === value))
        return step[3] === undefined
          ? ['r', step[1], seen.slice(state.length)]
          : ['r', step[1], seen.slice(state.length), step[3]];
      // Only a write replaces the value of a register, and nothing removes elements from a list.
      isPossible &&= objects === 'registers' && seen.length > 0;
      return step;
    }),
  }));
  if (!isPossible) return new Set();
  const happened = all.filter(({ outcome }) => outcome !== 'fail');
  const aborted = valuesWrittenBy(all.filter(({ outcome }) => outcome === 'fail'));
  const found = new Set<Level>();
  for (const order of permutations(happened)) {
    const isOrdered = (isBefore: typeof precedesInSameProcess): boolean =>
      order.every(
        (later, i) => !order.slice(i + 1).some((candidate) => isBefore(candidate, later)),
      );
    const isOfLists = objects === 'lists';
    if (
      isOfLists
        ? satisfiesReadUncommitted(order, aborted)
        : writesFollowObservedValues(order, aborted)
    )
      found.add('read-uncommitted');
    const isCommitted = isOfLists ? satisfiesReadCommitted(order) : readsCommittedValues(order);
    const weak = isCommitted ? listWeakLevels(order, objects) : [];
    for (const level of weak) found.add(level);
    // The reads by key are serial. A range read may be older, but has the writes of its transaction.
    if (
      weak.includes('monotonic-atomic-view') &&
      isValidSerialOrder(order.map(withoutRangeReads), objects)
    )
      found.add('repeatable-read');
    if (!isValidSerialOrder(order, objects)) continue;
    found.add('serializable');
    if (isOrdered(precedesInSameProcess)) found.add('strong-session-serializable');
    if (isOrdered(precedesInRealTime)) found.add('strict-serializable');
  }
  const snapshots = [
    ['snapshot-isolation', () => false],
    ['strong-session-snapshot-isolation', precedesInSameProcess],
    ['strong-snapshot-isolation', precedesInRealTime],
  ] as const;
  for (const [level, isBefore] of snapshots)
    if (hasSnapshotSchedule(happened, isBefore, objects)) found.add(level);
  return found;
}

function withoutRangeReads(transaction: SmallTransaction): SmallTransaction {
  return { ...transaction, steps: transaction.steps.filter((step) => step.length < 4) };
}

/** Returns the values that a read sees. A register shows only the last value written. */
export function visibleValues(
  values: readonly number[],
  objects: StoredObjectType,
): readonly number[] {
  return objects === 'lists' ? values : values.slice(-1);
}

function valuesWrittenBy(some: readonly SmallTransaction[]): ReadonlySet<string> {
  const steps = some.flatMap((candidate) => candidate.steps);
  return new Set(steps.flatMap(([f, key, value]) => (f === 'append' ? [`${key} ${value}`] : [])));
}

/**
 * Returns true if each register read sees nil or a written value, and each write follows the values
 * of other transactions that its transaction read from the key. Aborted writes are not ordered.
 */
function writesFollowObservedValues(
  order: readonly SmallTransaction[],
  aborted: ReadonlySet<string>,
): boolean {
  const writes = appendsByKeyInOrder(order);
  return order.every((reader, at) =>
    reader.steps.every(([f, key, seen], step) => {
      if (f === 'append' || reader.outcome !== 'ok' || seen.length === 0) return true;
      const write = writes.get(key)?.find(({ value }) => value === seen.at(-1));
      if (write === undefined) return aborted.has(`${key} ${seen.at(-1)}`);
      return valuesWrittenFromStep(reader, step, key).length === 0 || order.indexOf(write.by) <= at;
    }),
  );
}

/** Returns the values that a transaction writes to a key from a given operation on. */
function valuesWrittenFromStep(
  { steps }: SmallTransaction,
  step: number,
  key: string,
): readonly number[] {
  return steps
    .slice(step)
    .flatMap(([f, candidate, value]) => (f === 'append' && candidate === key ? value : []));
}

/** Returns true if each register read sees nil, its own past write, or a committed value. */
function readsCommittedValues(order: readonly SmallTransaction[]): boolean {
  const writes = appendsByKeyInOrder(order);
  return order.every((reader, at) =>
    reader.steps.every(([f, key, seen], step) => {
      if (f === 'append' || reader.outcome !== 'ok' || seen.length === 0) return true;
      const write = writes.get(key)?.find(({ value }) => value === seen.at(-1));
      if (write?.by === reader)
        return !valuesWrittenFromStep(reader, step, key).includes(write.value);
      return write?.isLast === true && order.indexOf(write.by) < at;
    }),
  );
}

function precedesInRealTime(a: SmallTransaction, b: SmallTransaction): boolean {
  return (a.outcome === 'ok' && a.complete < b.invoke) || precedesInSameProcess(a, b);
}

function* permutations<T>(all: readonly T[]): Generator<readonly T[]> {
  if (all.length === 0) yield [];
  for (const [i, first] of all.entries()) {
    for (const rest of permutations(all.toSpliced(i, 1))) yield [first, ...rest];
  }
}

/** Executes a transaction. Returns the resulting lists, or undefined if a read does not match. */
function executeTransaction(
  { steps, outcome }: SmallTransaction,
  before: ListsByKey,
  objects: StoredObjectType,
): ListsByKey | undefined {
  const lists = new Map(before);
  const visible = (values: readonly number[]): string => visibleValues(values, objects).join();
  for (const [f, key, value] of steps) {
    const list = lists.get(key) ?? [];
    if (f === 'append') lists.set(key, [...list, value]);
    else if (outcome === 'ok' && visible(value) !== visible(list)) return undefined;
  }
  return lists;
}

function isValidSerialOrder(
  order: readonly SmallTransaction[],
  objects: StoredObjectType,
): boolean {
  let lists: ListsByKey | undefined = new Map();
  for (const each of order) lists &&= executeTransaction(each, lists, objects);
  return lists !== undefined;
}

/** Returns the appends to each key if the transactions execute in this order. */
function appendsByKeyInOrder(order: readonly SmallTransaction[]) {
  const appends = new Map<string, { value: number; by: SmallTransaction; isLast: boolean }[]>();
  for (const by of order) {
    for (const [f, key, value] of by.steps) {
      if (f !== 'append') continue;
      const list = appends.get(key) ?? [];
      const before = list.at(-1);
      if (before?.by === by) before.isLast = false;
      appends.set(key, [...list, { value, by, isLast: true }]);
    }
  }
  return appends;
}

/** Returns true if all reads see prefixes of one append order, ignoring aborted appends. */
function satisfiesReadUncommitted(
  order: readonly SmallTransaction[],
  aborted: ReadonlySet<string>,
): boolean {
  const appends = appendsByKeyInOrder(order);
  return order.every(({ steps, outcome }) =>
    steps.every(([f, key, value]) => {
      if (f === 'append' || outcome !== 'ok') return true;
      if (new Set(value).size < value.length) return false;
      const effective = value.filter((each) => !aborted.has(`${key} ${each}`));
      return effective.every((each, i) => appends.get(key)?.[i]?.value === each);
    }),
  );
}

/** Returns true if all reads see only whole earlier transactions and their own past appends. */
function satisfiesReadCommitted(order: readonly SmallTransaction[]): boolean {
  const appends = appendsByKeyInOrder(order);
  return order.every((reader, at) =>
    reader.steps.every(([f, key, value], step) => {
      if (f === 'append' || reader.outcome !== 'ok') return true;
      if (valuesWrittenFromStep(reader, step, key).some((each) => value.includes(each)))
        return false;
      const list = appends.get(key) ?? [];
      if (value.some((each, i) => list[i]?.value !== each)) return false;
      const last = list[value.length - 1];
      if (last === undefined || last.by === reader) return true;
      return last.isLast && order.indexOf(last.by) < at;
    }),
  );
}

/**
 * Returns true if a snapshot isolation schedule exists: each transaction sees the state committed
 * at its start, and two transactions that append to the same key do not overlap.
 */
function hasSnapshotSchedule(
  all: readonly SmallTransaction[],
  isBefore: (a: SmallTransaction, b: SmallTransaction) => boolean,
  objects: StoredObjectType,
): boolean {
  const writes = ({ steps }: SmallTransaction): readonly string[] =>
    steps.flatMap(([f, key]) => (f === 'append' ? [key] : []));
  const canFinish = (
    lists: ListsByKey,
    waiting: readonly SmallTransaction[],
    open: readonly { candidate: SmallTransaction; changed: ReadonlySet<string> }[],
  ): boolean => {
    if (waiting.length === 0 && open.length === 0) return true;
    for (const [i, { candidate, changed }] of open.entries()) {
      const keys = writes(candidate);
      if (keys.some((key) => changed.has(key))) return false;
      const after = new Map(lists);
      for (const [f, key, value] of candidate.steps) {
        if (f === 'append') after.set(key, [...(after.get(key) ?? []), value]);
      }
      const others = open
        .toSpliced(i, 1)
        .map((other) => ({ ...other, changed: other.changed.union(new Set(keys)) }));
      if (canFinish(after, waiting, others)) return true;
    }
    for (const [i, candidate] of waiting.entries()) {
      const isEarly = [...waiting, ...open.map((other) => other.candidate)].some((other) =>
        isBefore(other, candidate),
      );
      if (isEarly || executeTransaction(candidate, lists, objects) === undefined) continue;
      if (canFinish(lists, waiting.toSpliced(i, 1), [...open, { candidate, changed: new Set() }]))
        return true;
    }
    return false;
  };
  return canFinish(new Map(), all, []);
}
