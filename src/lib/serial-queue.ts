/** Runs the actions of each key in call order, so that a kill after a start finds the process. */
export class KeyedSerialQueue {
  readonly #tails = new Map<string, Promise<unknown>>();

  run<T>(key: string, action: () => Promise<T>): Promise<T> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(action);
    const settled = result.catch(() => {});
    this.#tails.set(key, settled);
    return result;
  }
}
