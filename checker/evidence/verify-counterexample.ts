import type { Json, Operation } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { Table } from '../history/table.ts';
import { REJECTED, type Model } from '../models/model.ts';
import type { Counterexample, CounterexampleStart } from '../verdict.ts';

/** A state, with the invoked operations that must and that may still take effect. */
interface Situation {
  readonly state: Json;
  readonly must: readonly Operation[];
  readonly may: readonly Operation[];
}

export type Replayed =
  | { readonly isProof: true }
  | { readonly isProof: false; readonly defect: string };

type Work<T> = Generator<'running', T>;

const SITUATIONS_PER_YIELD = 32;

/**
 * Verifies that a counterexample refutes a history. Its operations must be those of the history, and
 * have no legal order, whatever the other operations did. If it has a `start`, that must cover every
 * legal order of the earlier operations, which takes longer to verify than the check itself. The
 * verifier tries all orders, and shares no code with the searches except the model.
 *
 * @param history - all operations of one object
 * @param counterexample - one without synthetic operations
 * @returns a description of the defect, or undefined if the counterexample is a proof
 */
export function verifyCounterexample(
  history: Table | readonly Operation[],
  model: Model,
  counterexample: Counterexample,
): string | undefined {
  const table = history instanceof Table ? history : Table.of(history);
  const replayed = finish(replayCounterexample(table, model, counterexample));
  if (!replayed.isProof) return replayed.defect;
  return counterexample.start && finish(findUncoveredState(table, model, counterexample.start));
}

function finish<T>(work: Work<T>): T {
  let step = work.next();
  while (step.done !== true) step = work.next();
  return step.value;
}

/** Like `verifyCounterexample`, but trusts the start, and yields periodically. */
export function* replayCounterexample(
  table: Table,
  model: Model,
  { operations, start, before }: Counterexample,
): Work<Replayed> {
  const reject = (defect: string): Replayed => ({ isProof: false, defect });
  const position = start?.position ?? -Infinity;
  const strong = new Set<number>();
  let end = -Infinity;
  for (const { operation, isWeak } of operations) {
    const recorded = findOperation(table, operation.id);
    if (recorded === undefined || !isSame(operation, isWeak ? forgetOutcome(recorded) : recorded))
      return reject(`operation ${operation.id} differs from the history`);
    if (isWeak) continue;
    if (recorded.outcome !== 'ok' || recorded.return <= position)
      return reject(`operation ${operation.id} does not complete after the start`);
    strong.add(operation.id);
    end = Math.max(end, recorded.return);
  }
  const situations = start
    ? readStart(table, start)
    : [{ state: model.initial, must: [], may: [] }];
  if (typeof situations === 'string') return reject(situations);
  if (
    before &&
    situations.some(({ state }) => canonicalJson(state) !== canonicalJson(before.state))
  )
    return reject('the state before the counterexample is not certain');
  const isStrong = ({ id }: Operation): boolean => strong.has(id);
  const weakened = situations.map(({ state, must, may }) => ({
    state,
    must: must.filter(isStrong),
    may: [...must.filter((one) => !isStrong(one)), ...may].map((one) =>
      isStrong(one) ? one : forgetOutcome(one),
    ),
  }));
  const left = yield* new Replay(table, model).run(weakened, position, end, isStrong);
  return left.length === 0 ? { isProof: true } : reject('the operations have a legal order');
}

function readStart(table: Table, { position, cases }: CounterexampleStart): Situation[] | string {
  if (cases.length === 0) return 'the start has no state';
  const open = new Map<number, Operation>();
  for (const id of new Set(cases.flatMap(({ pending, optional }) => [...pending, ...optional]))) {
    const operation = findOperation(table, id);
    if (operation === undefined || operation.invoke > position || operation.return <= position)
      return `operation ${id} is not pending at the start`;
    open.set(id, operation);
  }
  const find = (ids: readonly number[]): Operation[] => ids.flatMap((id) => open.get(id) ?? []);
  return cases.map((one) => ({
    state: one.state,
    must: find(one.pending),
    may: find(one.optional),
  }));
}

/** Returns a defect if the earlier operations can end in a way that no case of the start leads to. */
function* findUncoveredState(
  table: Table,
  model: Model,
  start: CounterexampleStart,
): Work<string | undefined> {
  const cases = readStart(table, start);
  if (typeof cases === 'string') return cases;
  const replay = new Replay(table, model);
  const initial = [{ state: model.initial, must: [], may: [] }];
  const reached = yield* replay.run(initial, -Infinity, start.position, () => true);
  const covered = new Situations();
  yield* replay.explore(cases, covered, () => true);
  const missing = reached.find(({ state, must, may }) => {
    const left = [...must, ...may].filter((one) => !model.isReadOnly(one));
    return !covered.allows(canonicalJson(state), must, left);
  });
  return missing && `the start omits an order that ends in ${model.describeState(missing.state)}`;
}

class Replay {
  readonly #table: Table;
  readonly #model: Model;

  constructor(table: Table, model: Model) {
    this.#table = table;
    this.#model = model;
  }

  /** Returns the situations that the events at the positions in (from, to] can lead to. */
  *run(
    start: readonly Situation[],
    from: number,
    to: number,
    isStrong: (operation: Operation) => boolean,
  ): Work<readonly Situation[]> {
    const { invoke, return: returns } = this.#table.columns;
    let situations = start;
    for (const event of this.#table.events) {
      const isReturn = (event & 1) === 1;
      const position = (isReturn ? returns : invoke)[event >>> 1] as number;
      if (position > to) break;
      if (position <= from) continue;
      const operation = this.#table.operation(event >>> 1);
      if (operation.outcome === 'ok' && isStrong(operation)) {
        situations = isReturn
          ? yield* this.#complete(situations, operation.id)
          : situations.map((one) => ({ ...one, must: [...one.must, operation] }));
      } else if (!isReturn) {
        const open = forgetOutcome(operation);
        if (this.#model.isReadOnly(open)) continue;
        situations = situations.map((one) => ({ ...one, may: [...one.may, open] }));
      }
    }
    return situations;
  }

  *#complete(situations: readonly Situation[], id: number): Work<readonly Situation[]> {
    const isDue = (operation: Operation): boolean => operation.id === id;
    const done: Situation[] = [];
    const distinct = new Situations();
    const keep = (one: Situation): void => {
      if (distinct.add(one)) done.push(one);
    };
    for (const one of situations)
      if (one.may.some(isDue)) keep({ ...one, may: one.may.filter((other) => !isDue(other)) });
    yield* this.explore(situations, new Situations(), (one) => {
      if (one.must.some(isDue) || one.may.some(isDue)) return true;
      keep(one);
      return false;
    });
    return done;
  }

  /** Applies the operations in every order. It continues from a situation if `visit` returns true. */
  *explore(
    start: readonly Situation[],
    seen: Situations,
    visit: (situation: Situation) => boolean,
  ): Work<void> {
    const model = this.#model;
    const queue: Situation[] = [];
    const add = ({ state, must, may }: Situation): void => {
      // A read changes nothing, so an order stays legal if the read comes as early as possible.
      const left = must.filter(
        (one) => !model.isReadOnly(one) || this.#step(state, one) === REJECTED,
      );
      const situation = { state, must: left, may };
      if (seen.add(situation)) queue.push(situation);
    };
    start.forEach(add);
    for (const [i, situation] of queue.entries()) {
      if (i % SITUATIONS_PER_YIELD === SITUATIONS_PER_YIELD - 1) yield 'running';
      if (!visit(situation)) continue;
      const { state, must, may } = situation;
      const effects = new Set<string>();
      for (const next of [...must, ...may]) {
        if (model.isReadOnly(next)) continue;
        // Of several interchangeable operations without an outcome, the first suffices.
        if (next.outcome === 'info' && effects.size === effects.add(model.effectKey(next)).size)
          continue;
        const after = this.#step(state, next);
        if (after === REJECTED || (after === state && !must.includes(next))) continue;
        const isOther = (one: Operation): boolean => one !== next;
        add({ state: after, must: must.filter(isOther), may: may.filter(isOther) });
      }
    }
  }

  /** With a meter, a custom model does not repeat its slow checks for mutations at every step. */
  #step(state: Json, operation: Operation): Json | typeof REJECTED {
    return this.#model.step(state, operation, { possibleStates: 1, retainedBytes: 0, count() {} });
  }
}

/** A set of situations, which refuses those that offer nothing new. */
class Situations {
  readonly #byState = new Map<string, Situation[]>();

  add(situation: Situation): boolean {
    const { state, must, may } = situation;
    const key = canonicalJson(state);
    if (this.allows(key, must, [...must, ...may], true)) return false;
    const others = this.#byState.get(key);
    if (others === undefined) this.#byState.set(key, [situation]);
    else others.push(situation);
    return true;
  }

  /** Whether a member with this state requires at most `must`, and can still apply all of `left`. */
  allows(
    key: string,
    must: readonly Operation[],
    left: readonly Operation[],
    isExact = false,
  ): boolean {
    return (this.#byState.get(key) ?? []).some(
      (other) =>
        (!isExact || other.must.length === must.length) &&
        other.must.every((one) => has(must, one)) &&
        left.every((one) => has(other.must, one) || has(other.may, one)),
    );
  }
}

function has(operations: readonly Operation[], { id }: Operation): boolean {
  return operations.some((one) => one.id === id);
}

function findOperation(table: Table, id: number): Operation | undefined {
  const row = table.rowOf(id);
  return row === undefined ? undefined : table.operation(row);
}

function forgetOutcome(operation: Operation): Operation {
  return { ...operation, outcome: 'info', output: null, applied: true, return: Infinity };
}

function isSame(a: Operation, b: Operation): boolean {
  const content = ({ f, process, input, output, outcome, applied }: Operation): string =>
    canonicalJson([f, process, input, output, outcome, applied]);
  return a.invoke === b.invoke && a.return === b.return && content(a) === content(b);
}
