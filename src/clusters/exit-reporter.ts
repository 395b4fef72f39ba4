import type { UnexpectedExit } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';

/** Reports unexpected node exits. Exits that precede all listeners go to the first listener. */
export class ExitReporter {
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];
  readonly #unreported: UnexpectedExit[] = [];
  readonly #allowances = new Set<{ readonly node: NodeId }>();

  /** Ignores the exits of a node until disposal. */
  allowExits(node: NodeId): Disposable {
    const allowance = { node };
    this.#allowances.add(allowance);
    return { [Symbol.dispose]: () => void this.#allowances.delete(allowance) };
  }

  addExitListener(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    const pending = this.#unreported.splice(0);
    queueMicrotask(() => pending.forEach((exit) => listener(exit)));
  }

  report(exit: UnexpectedExit): void {
    if (this.#allowances.values().some(({ node }) => node === exit.node)) return;
    if (this.#listeners.length === 0) this.#unreported.push(exit);
    for (const listener of this.#listeners) listener(exit);
  }
}
