import { decideWithBestEngine, ENGINES } from './engines/auto.ts';
import type { Decision, EngineDecision, FurthestOrder } from './engines/decision.ts';
import { checkEachKey } from './engines/declared-counter/keys.ts';
import { decideWithDeclaredCounter } from './engines/declared-counter/search.ts';
import { countSlices, runToCompletion, withGrace, within, type Step } from './engines/run.ts';
import { unknownDecision } from './engines/wgl/slots.ts';
import { requireRepeatableSteps, verifyInSlices } from './evidence/verify-witness.ts';
import { collectEvidence } from './evidence/collect.ts';
import { COUNTER_PREMISE } from './evidence/counter-fall.ts';
import { describeProgress } from './evidence/progress.ts';
import { rowsToIds } from './evidence/stuck.ts';
import type { Operation } from './history/history.ts';
import type { Model } from './models/model.ts';
import { Cursor, NEVER, Table, type Columns } from './history/table.ts';
import { NULL_VALUE_ID } from './history/values.ts';
import { combine, type Budget, type EngineName, type KeyVerdict, type Verdict } from './verdict.ts';
import { groupBy } from './iterables.ts';

/** An operation that is invalid for the model. */
export interface ModelError {
  /** The 1-based line of the invocation. */
  readonly line: number;
  /** A one-line description of the actual and the expected value. */
  readonly message: string;
}

/**
 * Returns the first operation whose function or value is invalid for the model, if any.
 * Call it before `checkHistory`, which assumes well-formed operations.
 *
 * @param history - operations, or columns, which are validated without allocating objects
 */
export function findMalformed(
  history: Columns | readonly Operation[],
  model: Model,
): ModelError | undefined {
  for (const operation of 'size' in history ? unlikeOperations(history) : history) {
    const message = model.malformed(operation);
    if (message !== undefined) return { line: operation.invoke + 1, message };
  }
  return undefined;
}

/**
 * Yields the first operation of each shape, which is enough to validate a history against a model.
 * A shape consists of the function, the outcome, and whether input and output are `null` or a small
 * integer: `Model.malformed` treats all small integers alike. Operations with any other value are
 * always yielded.
 *
 * @returns one cursor, repositioned for each operation
 */
export function* unlikeOperations(columns: Columns): Generator<Operation> {
  const { size, f, input, output, applied } = columns;
  const returns = columns.return;
  const isSeen = new Uint8Array(16 * columns.functions.length);
  const cursor = new Cursor(columns);
  for (let row = 0; row < size; row++) {
    const given = input[row] as number;
    const result = output[row] as number;
    if (given >= NULL_VALUE_ID && result >= NULL_VALUE_ID) {
      const values = (given === NULL_VALUE_ID ? 1 : 0) + (result === NULL_VALUE_ID ? 2 : 0);
      const outcome = (returns[row] === NEVER ? 4 : 0) + (applied[row] === 0 ? 8 : 0);
      const shape = 16 * (f[row] as number) + outcome + values;
      if (isSeen[shape] === 1) continue;
      isSeen[shape] = 1;
    }
    yield cursor.at(row);
  }
}

/**
 * Splits a history by key. The history is linearizable if and only if every partition is
 * (P-compositionality, Horn & Kroening 2015). Operations without a key form one partition.
 *
 * @returns the partitions, ordered by first invocation
 */
export function partition(
  operations: readonly Operation[],
): ReadonlyMap<string | undefined, readonly Operation[]> {
  return groupBy(operations, ({ key }) => key);
}

/** Options for checking one key. */
export interface DecideOptions extends Pick<CheckOptions, 'refused'> {
  /** Forces an engine. The verdict is `unknown` if that engine does not support the history. */
  readonly engine?: EngineName | undefined;
}

/** Options of `checkHistory`. */
export interface CheckOptions {
  /**
   * The failed operations, as returned by `pair`. They never affect the verdict, but let the
   * explanation point out a value that only a failed operation wrote. A Table carries its own.
   */
  readonly refused?: readonly Operation[] | undefined;
}

/**
 * Checks one key incrementally. The generator yields regularly, so that the caller can stay
 * responsive or cancel with `return`. The result is deterministic unless the budget runs out.
 *
 * @param history - well-formed operations (see `findMalformed`) of one key, ordered by invocation
 */
export function* decideKey(
  history: Table | readonly Operation[],
  model: Model,
  budget: Budget,
  options: DecideOptions & {
    readonly isReplayedByCaller?: boolean;
    /** Receives the witness, or the longest legal order of an undecided search. */
    readonly onOrder?: ((order: FurthestOrder) => void) | undefined;
  } = {},
): Generator<Step, KeyVerdict> {
  const table = history instanceof Table ? history : Table.of(history, options.refused);
  const deciding = decide(table, model, budget, options.engine);
  const { result: found, slices } = yield* countSlices(deciding);
  const { engine, counter } = found;
  const common = { key: table.key, operations: table.size, ...(counter && { counter }) };
  const decided =
    options.isReplayedByCaller === true ? found : yield* confirmOrder(found, table, model, budget);
  if (decided.type === 'unknown') {
    const progress = yield* describeProgress(table, model, budget, decided);
    if (decided.furthest !== undefined) options.onOrder?.(decided.furthest);
    return { ...common, valid: 'unknown', engine, reason: decided.reason, progress };
  }
  if (decided.type === 'linearizable') {
    options.onOrder?.({ rows: () => Int32Array.from(decided.order) });
    return { ...common, valid: true, engine, witness: rowsToIds(table, decided.order) };
  }
  yield 'refuted';
  const evidence = yield* collectEvidence(table, model, budget, decided, slices);
  const premise = counter?.type === 'relied-on' ? `; ${COUNTER_PREMISE}` : '';
  return { ...common, valid: false, engine, ...evidence, sentence: evidence.sentence + premise };
}

/** SAFETY: only a verdict may use a declared counter. The searches for evidence cannot test it. */
function* decide(
  table: Table,
  model: Model,
  budget: Budget,
  forced: EngineName | undefined,
): Generator<Step, EngineDecision> {
  const { counter } = model;
  if (counter === undefined || (forced !== undefined && ENGINES.get(forced)?.name !== 'wgl'))
    return yield* decideWithBestEngine(table, model, budget, forced);
  return { ...(yield* decideWithDeclaredCounter(table, model, counter, budget)), engine: 'wgl' };
}

function* confirmOrder(
  decided: Decision,
  table: Table,
  model: Model,
  budget: Budget,
): Generator<Step, Decision> {
  if (decided.type !== 'linearizable') return decided;
  if (decided.needsReplay !== true && model.isMutated === undefined) return decided;
  const witness = rowsToIds(table, decided.order);
  const replayed = yield* within(withGrace(budget), verifyInSlices(table, model, witness));
  if (replayed === undefined) return unknownDecision('time');
  if (replayed.result === undefined) return decided;
  requireRepeatableSteps(model, replayed.result);
  throw new Error(`the witness does not replay: ${replayed.result}`);
}

/** Checks the operations of one key for linearizability: `decideKey`, run to completion. */
export function checkKey(
  history: Table | readonly Operation[],
  model: Model,
  budget: Budget,
  options: DecideOptions = {},
): KeyVerdict {
  return runToCompletion(decideKey(history, model, budget, options));
}

/**
 * Checks a history for linearizability, key by key. Each key gets an equal share of the remaining
 * time. An empty history is valid but proves nothing, so callers should test for it.
 *
 * @param operations - well-formed operations (see `findMalformed`), ordered by invocation
 */
export function checkHistory(
  operations: readonly Operation[],
  model: Model,
  budget: Budget,
  { refused }: CheckOptions = {},
): Verdict {
  const byKey = refused === undefined ? undefined : partition(refused);
  const parts = [...partition(operations).values()].toSorted((a, b) => a.length - b.length);
  const checked = checkEachKey(parts, model, (part, its, partsLeft) => {
    const now = budget.now();
    const deadlineNs = now + (budget.deadlineNs - now) / partsLeft;
    return checkKey(part, its, { ...budget, deadlineNs }, { refused: byKey?.get(part[0]?.key) });
  });
  const keys = Array.from(checked, ([, verdict]) => verdict);
  return { valid: combine(keys), keys };
}
