import type { Json, Operation } from '../../history/history.ts';
import { describeCounterBreach } from '../../models/declared-counter.ts';
import { REJECTED, type DeclaredCounter, type Model, type TestedStep } from '../../models/model.ts';
import { ModelFault } from '../../models/own-model-contract.ts';

const UNTESTED: TestedStep = { states: [], isAccepted: false, isListed: false };

/**
 * Reads a declared counter, and remembers the first sign that the declaration is wrong. From then
 * on, it reveals no numbers.
 */
export class CounterAudit {
  readonly #counter: DeclaredCounter;
  /** The model, with each accepted step tested against the declaration. */
  readonly model: Model;
  problem: string | undefined;

  constructor(model: Model, counter: DeclaredCounter) {
    this.#counter = counter;
    this.model = {
      ...model,
      step: (state, operation, meter) => {
        const next = model.step(state, operation, meter);
        if (next === REJECTED || this.problem !== undefined) return next;
        const [before, after] = [this.of(state, operation), this.of(next, operation)];
        this.#record(operation, describeCounterBreach(before, after, this.seenBy(operation)));
        return next;
      },
    };
  }

  of(state: Json, operation: Operation): number {
    return this.#read(() => this.#counter.of(state, operation)) ?? -Infinity;
  }

  seenBy(operation: Operation): number | undefined {
    return this.#read(() => this.#counter.seenBy(operation));
  }

  testStep(state: Json, operation: Operation): TestedStep {
    const result = this.#read(() => this.#counter.testStep(state, operation)) ?? UNTESTED;
    if (typeof result !== 'string') return result;
    this.#record(operation, result);
    return UNTESTED;
  }

  #record(operation: Operation, breach: string | undefined): void {
    if (breach !== undefined) this.problem ??= `${this.model.describe(operation)} ${breach}`;
  }

  #read<T>(read: () => T): T | undefined {
    if (this.problem !== undefined) return undefined;
    try {
      return read();
    } catch (error) {
      if (!(error instanceof ModelFault)) throw error;
      this.problem = error.message;
      return undefined;
    }
  }
}
