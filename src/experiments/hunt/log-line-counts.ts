import { open, readdir } from 'node:fs/promises';
import path from 'node:path';

/** Counts the log lines that match `Target.huntLogPatterns`, because a hunt deletes the logs of passed trials. */
export class LogLineCounts {
  readonly #counts: Map<RegExp, number>;

  constructor(patterns: readonly RegExp[] = []) {
    this.#counts = new Map(patterns.map((pattern) => [pattern, 0]));
  }

  /** The number of lines by the source of their pattern; undefined without patterns. */
  get counts(): Readonly<Record<string, number>> | undefined {
    if (this.#counts.size === 0) return undefined;
    return Object.fromEntries(this.#counts.entries().map(([{ source }, count]) => [source, count]));
  }

  /** Adds the logs of one trial. A running cluster has none. */
  async add(logsDir: string): Promise<void> {
    if (this.#counts.size === 0) return;
    const names = await readdir(logsDir).catch(() => []);
    for (const name of names.filter((one) => one.endsWith('.log'))) {
      await using file = await open(path.join(logsDir, name));
      for await (const line of file.readLines())
        for (const [pattern, count] of this.#counts)
          // Unlike `test`, `search` ignores the position that a global pattern remembers.
          if (line.search(pattern) >= 0) this.#counts.set(pattern, count + 1);
    }
  }
}
