import type { PlannedFaultWithNemesis } from './injection.ts';

/**
 * Separates the faults that stop nodes by their own means from a custom fault that holds a node
 * killed or paused. Faults get the lock in the order of their requests.
 *
 * SAFETY: a holder must never wait for another fault, so that no cycle of waits can form.
 */
export class NodeControlLock {
  readonly #onWait: (waiting: PlannedFaultWithNemesis, holder: PlannedFaultWithNemesis) => void;
  #last: { readonly step: PlannedFaultWithNemesis; readonly released: Promise<void> } | undefined;

  constructor(onWait: (waiting: PlannedFaultWithNemesis, holder: PlannedFaultWithNemesis) => void) {
    this.#onWait = onWait;
  }

  async acquire(step: PlannedFaultWithNemesis): Promise<Disposable> {
    const { promise: released, resolve } = Promise.withResolvers<void>();
    const [previous, own] = [this.#last, { step, released }];
    this.#last = own;
    if (previous !== undefined) {
      this.#onWait(step, previous.step);
      await previous.released;
    }
    return {
      [Symbol.dispose]: () => {
        if (this.#last === own) this.#last = undefined;
        resolve();
      },
    };
  }
}
