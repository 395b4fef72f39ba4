import type { Json, Operation } from '../history/history.ts';
import { formatTruncatedValue } from './register.ts';

/** A request to the object that a custom model describes. */
export interface Call {
  readonly f: string;
  /** The argument; null if there is none. */
  readonly input: Json;
  /** The calling process if the model sets `seesProcess`; otherwise undefined. */
  readonly process: number | undefined;
  /**
   * The recorded response, which `step` receives if the model sets `seesOutput`. It is undefined if
   * the response is unknown, as after a timeout.
   */
  readonly output?: Json | undefined;
}

/** One possible result of a call: the next state and the response. */
export interface Outcome<State> {
  readonly state: State;
  /**
   * The expected response, or a predicate for it. A failed assertion in a predicate rejects the response
   * with its message. If omitted, any response is accepted.
   */
  readonly output?: Json | ((output: Json) => boolean);
  /** False if the call's condition does not hold (`"applied": false`). Defaults to true. */
  readonly applied?: boolean;
}

/**
 * A custom model: the sequential specification of your own object. Pass it to `modelOf`, or export
 * it from the file given to `gong check --model`, and test it with `checkModel`.
 *
 * States must never be mutated. They must be JSON values unless the model defines `equal` and `hash`.
 */
export interface OwnModel<State, F extends string = string> {
  readonly name: string;
  /** A one-line description for reports. */
  readonly about?: string;
  /** The supported values of `f`. */
  readonly functions: readonly F[];
  readonly initial: State;
  /**
   * Returns all possible outcomes of a call; a deterministic model returns at most one. An empty
   * list means that the call blocks in this state, like an acquire of a held lock.
   */
  step(state: State, call: Call): readonly Outcome<State>[];
  /** Must be true if `step` can return several outcomes. */
  readonly isNondeterministic?: boolean;
  /** Compares states that are not JSON values. Requires `hash`. */
  equal?(a: State, b: State): boolean;
  /** Must be the same for equal states, and should rarely be the same for others. */
  hash?(state: State): string | number;
  /** Formats a state for reports. */
  describe?(state: State): string;
  /** Returns the independent object that a call accesses. Each key has objects of its own. */
  keyOf?(call: Call): string;
  /** Whether a call never changes the state. This speeds up the search. */
  isReadOnly?(call: Call): boolean;
  /**
   * Whether the order of two calls affects neither their responses nor the resulting state, in any
   * state. The search uses it to skip equivalent orders.
   */
  commutes?(a: Call, b: Call): boolean;
  /**
   * A number in the state that no call lowers, such as a revision. It lets the search refute
   * histories with many timeouts. If a check finds the declaration wrong, it ignores it and says so.
   */
  readonly counter?: OwnCounter<State>;
  /** Set this if `step` needs `Call.process`, as a lock with an owner does. */
  readonly seesProcess?: boolean;
  /**
   * Set this if `step` needs `Call.output`. It may then return only the outcomes with that response,
   * or none to reject it. Without a response, it must still return all outcomes.
   */
  readonly seesOutput?: boolean;
}

/** Where a number that never falls appears in a state and in a response. */
export interface OwnCounter<State> {
  of(state: State): number;
  /** Returns the number in the state after a call, or undefined if the response does not reveal it. */
  seenBy(call: Call & { readonly output: Json; readonly applied: boolean }): number | undefined;
}

export const MUTATION_MESSAGE = 'step mutates its state: return a changed copy instead';

/** Thrown when a custom model throws or breaks its contract. */
export class ModelFault extends Error {
  override readonly name = 'ModelFault';
  /** The id of the operation that the model was evaluating, if any. */
  readonly operation: number | undefined;

  constructor(message: string, operation: Operation | undefined, cause?: unknown) {
    const about = operation === undefined ? '' : ` (${formatOperation(operation)})`;
    super(`${message}${about}`, cause === undefined ? undefined : { cause });
    this.operation = operation?.id;
  }
}

function formatOperation({ f, input }: Operation): string {
  return input === null ? f : `${f} ${formatTruncatedValue(input)}`;
}

/** Notified around each call into a custom model, so that a watchdog can detect a hang. */
export interface ModelWatch {
  /** @param operation - the operation's id */
  enter(operation: number): void;
  leave(): void;
  /**
   * Runs work that no verdict depends on, and that may call the model in states that the check never
   * reached. Returns undefined if it had to stop the work.
   */
  runOptional?<T>(work: () => T): T | undefined;
}
