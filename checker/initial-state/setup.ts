import type { Json, Operation } from '../history/history.ts';

/** A completed synthetic operation that sets up an initial state. */
export interface FirstOperation {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  /** Set if the model depends on the process. */
  readonly process?: number;
}

/**
 * The setup that produces an initial state: a sequence of steps. The operations within a step
 * overlap, so they may take effect in any order.
 */
export type Beginning = readonly (readonly FirstOperation[])[];

/** Describes the initial states that a model supports in addition to `Model.initial`. */
export interface Beginnings {
  /**
   * Returns the setup that produces a state, or an error message if the state is invalid.
   *
   * @param operations - the object's operations, needed to expand a shorthand state
   */
  at(state: Json, operations: () => readonly Operation[]): Beginning | string;
  /**
   * Returns candidate setups for an unknown initial state. The history is linearizable from some
   * state if and only if it is linearizable after one of them.
   *
   * @param operations - all operations of the object, ordered by invocation
   * @returns at least one setup, or undefined if there are too many to try
   */
  any(operations: readonly Operation[]): readonly Beginning[] | undefined;
  /**
   * Returns the setup for a multi-register whose cells have individual initial values.
   *
   * @param stateOf - a cell's value; null if it is absent, undefined if it is unknown
   */
  ofCells?(stateOf: (cell: Json) => Json | undefined, operations: readonly Operation[]): Beginning;
  /** Returns the subset of `any` for which the history has positive evidence. */
  likely?(operations: readonly Operation[]): readonly Beginning[];
}

/** The maximum number of candidate initial states per object. */
export const INITIAL_STATES_MAX = 64;

/** Returns a setup that runs the operations sequentially. */
export function toSequentialSetupSteps(operations: readonly FirstOperation[]): Beginning {
  return operations.map((operation) => [operation]);
}

/** Returns a setup that runs the operations concurrently. */
export function toConcurrentSetupStep(operations: readonly FirstOperation[]): Beginning {
  return operations.length === 0 ? [] : [operations];
}
