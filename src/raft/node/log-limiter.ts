const RATE_LIMIT_WINDOW_MS = 10_000;
const LINES_PER_WINDOW_MAX = 20;

/** Rate-limits log lines that remote parties can trigger. Excess lines are only counted. */
export class LogLimiter {
  readonly #log: (line: string) => void;
  #windowEndMs = -Infinity;
  #lines = 0;
  #suppressed = 0;

  constructor(log: (line: string) => void) {
    this.#log = log;
  }

  write(text: string): void {
    const now = performance.now();
    if (now >= this.#windowEndMs) {
      if (this.#suppressed > 0) this.#log(`${this.#suppressed} similar messages were suppressed`);
      this.#windowEndMs = now + RATE_LIMIT_WINDOW_MS;
      this.#lines = 0;
      this.#suppressed = 0;
    }
    if (this.#lines < LINES_PER_WINDOW_MAX) this.#log(text);
    else this.#suppressed += 1;
    this.#lines += 1;
  }
}
