import type { Json, Operation } from '../../history/history.ts';
import { Cursor } from '../../history/table.ts';
import type { DeclaredCounter } from '../../models/model.ts';
import type { SearchProblem } from './problem.ts';

export type CounterReader = Pick<DeclaredCounter, 'of' | 'seenBy'>;

/**
 * Prunes the search with a declared counter. The counter never falls, so a state is a dead end if
 * its counter exceeds the value that an unplaced operation saw.
 */
export class CounterCeilings {
  readonly #problem: SearchProblem;
  readonly #counter: CounterReader;
  readonly #cursor: Cursor;
  /** The value that each completed operation saw, or Infinity. */
  readonly #seen: Float64Array;
  /** For each of them, the lowest value that an operation saw which was invoked after it returned. */
  readonly #lowestLater: Float64Array;

  constructor(problem: SearchProblem, counter: CounterReader) {
    const { completed, table, rows } = problem;
    this.#problem = problem;
    this.#counter = counter;
    this.#cursor = new Cursor(table.columns);
    this.#seen = new Float64Array(completed);
    this.#lowestLater = new Float64Array(completed);
    const operationOf = new Int32Array(table.size);
    for (let i = 0; i < completed; i++) operationOf[rows[i] as number] = i;
    for (let rank = table.events.length - 1, lowest = Infinity; rank >= 0; rank--) {
      const event = table.events[rank] as number;
      if (!table.isCompleted(event >>> 1)) continue;
      const operation = operationOf[event >>> 1] as number;
      if ((event & 1) === 1) {
        this.#lowestLater[operation] = lowest;
      } else {
        this.#seen[operation] = counter.seenBy(this.#at(operation)) ?? Infinity;
        lowest = Math.min(lowest, this.#seen[operation]);
      }
    }
  }

  /** The arguments describe a configuration of `WglSearch` at the completion of `blocked`. */
  isExceeded(state: number, blocked: number, open: Int32Array, occupant: Int32Array): boolean {
    let ceiling = this.#lowestLater[blocked] as number;
    for (let word = 0; word < open.length; word++) {
      for (let bits = open[word] as number; bits !== 0; bits &= bits - 1) {
        const operation = occupant[32 * word + 31 - Math.clz32(bits & -bits)] as number;
        ceiling = Math.min(ceiling, this.#seen[operation] as number);
      }
    }
    const value = this.#problem.space?.stateOf(state) as Json;
    return this.#counter.of(value, this.#at(blocked)) > ceiling;
  }

  #at(operation: number): Operation {
    return this.#cursor.at(this.#problem.rows[operation] as number);
  }
}
