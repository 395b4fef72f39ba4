import type { Json, Operation } from '../history/history.ts';

/** An operation that stands before a history. It completed. */
export interface FirstOperation {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  /** Where it matters who it was. */
  readonly process?: number;
}

/**
 * What happened before a history: steps, one after the other. Operations of one step overlap, so that they
 * took effect in any order.
 */
export type Beginning = readonly (readonly FirstOperation[])[];

/** How objects of a model may have begun, other than as `Model.initial` says. */
export interface Beginnings {
  /**
   * What leads a new object to a state.
   *
   * @param operations - of the object, for what a short form of the state leaves to them
   * @returns what is wrong with the state, one line with what was expected, where it is none
   */
  at(state: Json, operations: () => readonly Operation[]): Beginning | string;
  /**
   * Beginnings of an object that may have held anything: its history is legal from some state exactly when it is
   * legal after one of these.
   *
   * @param operations - all of the object, ordered by invocation
   * @returns at least one; undefined where there are too many to try
   */
  any(operations: readonly Operation[]): readonly Beginning[] | undefined;
  /**
   * For an object with several cells: the beginning in which each cell has its own state.
   *
   * @param stateOf - the value of a cell, null if it is absent, undefined if it may hold anything
   */
  ofCells?(stateOf: (cell: Json) => Json | undefined, operations: readonly Operation[]): Beginning;
  /** Those of `any` that something in the history speaks for, where that is not all of them. */
  likely?(operations: readonly Operation[]): readonly Beginning[];
}

/** More beginnings of one object are not tried. */
export const BEGINNINGS_MAX = 64;

/** One step after the other. */
export function inOrder(operations: readonly FirstOperation[]): Beginning {
  return operations.map((operation) => [operation]);
}

/** All in one step. */
export function sideBySide(operations: readonly FirstOperation[]): Beginning {
  return operations.length === 0 ? [] : [operations];
}
