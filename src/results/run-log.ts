import { LineWriter } from './line-writer.ts';

/** Writes `run.log`, the human-readable log of a run, with a UTC timestamp on each entry. */
export class RunLog implements Disposable {
  readonly #writer: LineWriter;

  constructor(path: string) {
    this.#writer = new LineWriter(path);
  }

  /** Appends an entry. Continuation lines are indented. */
  appendEntry(text: string): void {
    const [first = '', ...more] = text.trimEnd().split('\n');
    this.#writer.append(`${new Date().toISOString()}  ${first}`);
    for (const next of more) this.#writer.append(`    ${next}`);
    this.#writer.flush();
  }

  [Symbol.dispose](): void {
    this.#writer[Symbol.dispose]();
  }
}
