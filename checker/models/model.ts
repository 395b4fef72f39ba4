import type { Beginnings } from '../initial-state/setup.ts';
import type { Json, Operation } from '../history/history.ts';
import type { Word } from './example-operation.ts';

/** The result of `Model.step` if the operation is impossible in the given state. */
export const REJECTED: unique symbol = Symbol('rejected');

/**
 * An operation's precondition and effect, if both are independent of the state. The operation is
 * possible in one state (`requires`), in all but one (`forbids`), or in all. It sets the state to
 * `produces`, or leaves it unchanged.
 */
export interface Overwrite {
  readonly requires?: Json;
  readonly forbids?: Json;
  readonly produces?: Json;
}

/**
 * The data structures that have specialized engines. A model that declares one must behave exactly
 * as listed. Registers need no entry, because `overwrite` describes them.
 *
 * - `set`: `add` v; `read` → all added elements, in any order. There is no removal.
 * - `queue`: `enqueue` v (never null); `dequeue` → the oldest element, or null if empty.
 * - `bag`: like `queue`, but `dequeue` returns any element.
 * - `stack`: `push` v; `pop` → the newest element, or null if empty.
 * - `mutex`: `acquire` and `release` by any process; starts free.
 * - `reentrant-mutex`: `acquire` and `release` by the owner, which may acquire again.
 * - `fenced-lock`: `acquire` → an increasing token; `release` by the owner.
 * - `counter`: `add` n (any integer); `incr` n → the new sum; `read` → the sum.
 * - `grow-counter`: like `counter`, with n ≥ 0.
 * - `bank`: `transfer` {from, to, amount}; `read` → all balances, whose total is constant.
 * - `ids`: `generate` → a unique id.
 * - `list`: `append` v; `read` → all elements, in order.
 */
export type Structure =
  | 'set'
  | 'queue'
  | 'bag'
  | 'stack'
  | 'mutex'
  | 'reentrant-mutex'
  | 'fenced-lock'
  | 'counter'
  | 'grow-counter'
  | 'bank'
  | 'ids'
  | 'list';

/**
 * The sequential specification of an object, as the engines use it. Take one from `MODELS`, or
 * build one with `modelOf`. States are JSON values with structural equality, `step` is
 * deterministic, and each key is an independent object.
 */
export interface Model {
  readonly name: string;
  /** A one-line description for help output. */
  readonly about?: string;
  /** The anomaly that the model tolerates, if any, such as `old reads`. */
  readonly allows?: string;
  /** The supported values of `f`. */
  readonly functions: readonly string[];
  /** An example of each supported operation, for help output and name matching. */
  readonly words?: readonly Word[];
  readonly initial: Json;
  /**
   * Returns a one-line error if the operation is malformed. The other methods receive only
   * well-formed operations. The result may depend only on `f`, the values, the outcome and
   * `applied`, and must be the same for all integers from 0 to 2³⁰-1.
   */
  malformed(operation: Operation): string | undefined;
  /**
   * Returns the state after the operation, or REJECTED if its result is impossible in `state`. For
   * an `info` operation only the effect counts, and it is rejected if it could have none, such as a
   * crashed dequeue on an empty queue.
   */
  step(state: Json, operation: Operation, meter?: StepMeter): Json | typeof REJECTED;
  /**
   * Present if user code runs the steps. Returns whether that code has changed a state that the model
   * keeps: the initial state, or one that a number stands for.
   */
  isMutated?(state: Json): boolean;
  /** Whether the operation never changes the state, so that it can be dropped if it crashed. */
  isReadOnly(operation: Operation): boolean;
  /**
   * Returns a string that is equal only for interchangeable operations, which `step` treats alike
   * in every state. A completed and a crashed write may share a key.
   */
  effectKey(operation: Operation): string;
  /**
   * Describes the operation's effect, or returns undefined if that depends on the state. Engines
   * prune their search if it is defined for every operation on a key.
   */
  overwrite?(operation: Operation): Overwrite | undefined;
  /**
   * Returns a function that maps states to a representative that rejects the same sequences of
   * these operations, or undefined if no states can be merged. The search applies it only to states
   * reachable from `initial` by these operations and by folding.
   */
  folding?(operations: readonly Operation[]): ((state: Json) => Json) | undefined;
  /**
   * Whether both orders of two operations are rejected or lead to the same state, from every state.
   * The search uses it to skip equivalent orders.
   */
  commutes?(a: Operation, b: Operation): boolean;
  /** A number that no step lowers. A wrapper that changes `step` must remove it. */
  readonly counter?: DeclaredCounter;
  /** Returns the independent part of its key that an operation accesses. */
  keyOf?(operation: Operation): string;
  /** The supported initial states other than `initial`, if any. */
  readonly begins?: Beginnings;
  /** Selects the specialized engines. */
  readonly structure?: Structure;
  /** Returns a blind write of this state, if any, so a counterexample can start mid-history. */
  assign?(state: Json): { readonly f: string; readonly input: Json } | undefined;
  /** Returns a mutable form of `step`, which replays growing states in linear time. */
  replay?(): Replay;
  /** Converts an opaque state to the form that reports show. */
  reportState?(state: Json): Json;
  /** Formats an operation for reports, as in `read of k17 → 3`. */
  describe(operation: Operation): string;
  describeState(state: Json): string;
  /** Explains why `step` rejects the operation in this state. */
  explainRejection(state: Json, operation: Operation): string;
  /** Lists the responses that the call can get in this state; undefined stands for a predicate. */
  listResponses?(state: Json, operation: Operation): readonly (Response | undefined)[];
  /** See `ModelWatch.runOptional`. */
  runOptional?<T>(work: () => T): T | undefined;
}

export type Response = Pick<Operation, 'output' | 'applied'>;

/** `OwnModel.counter`, as the engines use it. Its methods throw `ModelFault` if the user's code fails. */
export interface DeclaredCounter {
  /**
   * Returns the counter of a state, or the lowest one of a set of possible states.
   *
   * @param operation - the operation that an error names
   */
  of(state: Json, operation: Operation): number;
  /** Returns the counter after an operation, if its response reveals it. */
  seenBy(operation: Operation): number | undefined;
  /**
   * Tests the declaration on every outcome of an operation, whatever its response. Returns how an
   * outcome breaks it, if one does.
   */
  testStep(state: Json, operation: Operation): string | TestedStep;
}

/** The outcomes of a step that keeps the declaration. */
export interface TestedStep {
  readonly states: readonly Json[];
  /** Whether an outcome has the recorded response. */
  readonly isAccepted: boolean;
  /** Whether an outcome states its response as a value, and not as a predicate. */
  readonly isListed: boolean;
}

/** Measures a step of a custom model, which may be slow or compute millions of outcomes. */
export interface StepMeter {
  /** The number of states in which the object may be after the step. The model sets it. */
  possibleStates: number;
  /** The size of the states that the model itself keeps. The model adds to it. */
  retainedBytes: number;
  /**
   * Counts outcomes, and throws to abort the step.
   *
   * @param bytes - the size of the states that the step has collected so far
   */
  count(outcomes: number, bytes: number): void;
}

/** A mutable object to which operations are applied in sequence. */
export interface Replay {
  /** Applies the operation without retaining it. A rejection returns false and has no effect. */
  apply(operation: Operation): boolean;
  /** Returns a copy of the current state. */
  state(): Json;
}
