/**
 * Prints the lines of concurrent tasks without interleaving. The first unfinished task prints at
 * once; the lines of later tasks are buffered.
 */
export class TaskOrderedPrinter {
  readonly #print: (line: string) => void;
  readonly #buffered = new Map<number, string[]>();
  readonly #ended = new Set<number>();
  #turn = 0;

  constructor(print: (line: string) => void) {
    this.#print = print;
  }

  /** @param at - the index of the task */
  writeLine(at: number, line: string): void {
    if (at === this.#turn) this.#print(line);
    else this.#buffered.set(at, [...(this.#buffered.get(at) ?? []), line]);
  }

  endTask(at: number): void {
    this.#ended.add(at);
    while (this.#ended.has(this.#turn)) {
      this.#turn++;
      for (const line of this.#buffered.get(this.#turn) ?? []) this.#print(line);
      this.#buffered.delete(this.#turn);
    }
  }
}

/** Starts the items in order, at most `atOnce` at a time. `run` must not throw. */
export async function runConcurrently<T>(
  items: Iterable<T>,
  atOnce: number,
  run: (item: T) => Promise<void>,
): Promise<void> {
  const left = [...items].values();
  const lane = async (): Promise<void> => {
    for (const item of left) await run(item);
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
}
