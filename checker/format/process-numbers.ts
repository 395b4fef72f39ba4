import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';

/**
 * Numbers for processes, which files may name as they like: a number is its own unless a name has it. A process that
 * goes on although nobody knows what became of its last operation gets another number: that operation may be
 * under way still.
 */
export class ProcessNumbers {
  /** Those that are not their own. */
  readonly #numbers = new Map<string, number>();
  readonly #given = new Set<number>();
  readonly #retired = new Set<number>();
  readonly #names = new Map<number, string>();
  #next = 0;
  /** Whether a client has continued under a new number. */
  hasSplitClients = false;

  /** Whether any process is called something else than its number. */
  get hasNames(): boolean {
    return this.#numbers.size > 0;
  }

  /** What people are told of processes that are not called by their numbers. */
  get names(): ReadonlyMap<number, string> {
    return this.#names;
  }

  of(process: Json): number {
    if (typeof process === 'number' && !this.#given.has(process) && !this.#retired.has(process)) {
      this.seen(process);
      return process;
    }
    const name = canonicalJson(process);
    const known = this.#numbers.get(name);
    if (known !== undefined && !this.#retired.has(known)) return known;
    this.hasSplitClients ||=
      known !== undefined || (typeof process === 'number' && !this.#given.has(process));
    const number = this.another();
    this.#numbers.set(name, number);
    this.#given.add(number);
    this.#names.set(number, typeof process === 'string' ? process : `process ${name}`);
    return number;
  }

  /** Nobody knows what became of its last operation. */
  retire(number: number): void {
    this.#retired.add(number);
  }

  /** A process that goes by its number. */
  seen(process: number): void {
    if (process >= this.#next) this.#next = process + 1;
  }

  /** A number that no process has so far. */
  another(): number {
    return this.#next++;
  }
}
