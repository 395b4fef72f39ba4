import type { UnexpectedExit } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';

/** Reports unexpected node exits. Exits that precede all listeners go to the first listener. */
export class ExitReporter {
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];
  readonly #unreported: UnexpectedExit[] = [];
  /** For each active fault that may end a node, a test of whether the fault caused an exit. */
  readonly #allowances = new Set<(exit: UnexpectedExit) => boolean>();

  /**
   * Ignores the exits of a node until disposal, because an active fault such as a full disk may
   * cause them. The caller must restart the node.
   *
   * @param isCausedByFault - returns whether the fault caused an exit; by default, always true
   */
  allowExits(
    node: NodeId,
    isCausedByFault: (exit: UnexpectedExit) => boolean = () => true,
  ): Disposable {
    const isAllowed = (exit: UnexpectedExit): boolean =>
      exit.node === node && isCausedByFault(exit);
    this.#allowances.add(isAllowed);
    return { [Symbol.dispose]: () => void this.#allowances.delete(isAllowed) };
  }

  addExitListener(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    const pending = this.#unreported.splice(0);
    queueMicrotask(() => pending.forEach((exit) => listener(exit)));
  }

  report(exit: UnexpectedExit): void {
    // Use `filter` instead of `some`, so that every active fault sees the exit.
    if ([...this.#allowances].filter((isAllowed) => isAllowed(exit)).length > 0) return;
    if (this.#listeners.length === 0) this.#unreported.push(exit);
    for (const listener of this.#listeners) listener(exit);
  }
}
