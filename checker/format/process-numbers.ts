import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';

/**
 * Assigns numbers to processes, which a file may name arbitrarily. A numeric process keeps its
 * number unless it is already taken. A process that continues after an indeterminate operation gets
 * a new number, because that operation may still be running.
 */
export class ProcessNumberAllocator {
  /** The assigned numbers, by the canonical JSON of the original name. */
  readonly #numbers = new Map<string, number>();
  readonly #assigned = new Set<number>();
  readonly #retired = new Set<number>();
  readonly #names = new Map<number, string>();
  #next = 0;
  /** Whether a client has continued under a new number. */
  hasSplitClients = false;

  get hasRenumbered(): boolean {
    return this.#numbers.size > 0;
  }

  /** The display names of the renumbered processes. */
  get names(): ReadonlyMap<number, string> {
    return this.#names;
  }

  assignProcessNumber(process: Json): number {
    if (
      typeof process === 'number' &&
      !this.#assigned.has(process) &&
      !this.#retired.has(process)
    ) {
      this.reserve(process);
      return process;
    }
    const name = canonicalJson(process);
    const known = this.#numbers.get(name);
    if (known !== undefined && !this.#retired.has(known)) return known;
    this.hasSplitClients ||=
      known !== undefined || (typeof process === 'number' && !this.#assigned.has(process));
    const number = this.allocate();
    this.#numbers.set(name, number);
    this.#assigned.add(number);
    this.#names.set(number, formatProcessName(process));
    return number;
  }

  /** Marks a process whose last operation is indeterminate. */
  markProcessCrashed(number: number): void {
    this.#retired.add(number);
  }

  /** Reserves the number of a numeric process. */
  reserve(process: number): void {
    if (process >= this.#next) this.#next = process + 1;
  }

  /** Returns an unused process number. */
  allocate(): number {
    return this.#next++;
  }
}

export function formatProcessName(process: Json): string {
  return typeof process === 'string' ? process : `process ${canonicalJson(process)}`;
}
