import type { UnexpectedExit } from '../contracts/cluster.ts';

/** Reports unexpected node exits. Exits that precede all listeners go to the first listener. */
export class ExitReporter {
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];
  readonly #unreported: UnexpectedExit[] = [];

  addExitListener(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    const pending = this.#unreported.splice(0);
    queueMicrotask(() => pending.forEach((exit) => listener(exit)));
  }

  report(exit: UnexpectedExit): void {
    if (this.#listeners.length === 0) this.#unreported.push(exit);
    for (const listener of this.#listeners) listener(exit);
  }
}
