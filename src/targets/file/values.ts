import type { Json } from '../../../checker/index.ts';
import { LARGE_VALUE_PREFIX } from '../large-values/codec.ts';

/** This exceeds the nesting depth of any workload value, and stops at cycles. */
const JSON_NESTING_DEPTH_MAX = 100;

/** Returns whether the value survives a JSON round trip unchanged. */
export function isJson(value: unknown, depth: number = 0): value is Json {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || depth >= JSON_NESTING_DEPTH_MAX) return false;
  if (Array.isArray(value)) return value.every((one) => isJson(one, depth + 1));
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return false;
  return Object.values(value).every((one) => isJson(one, depth + 1));
}

type PrimitiveType = 'number' | 'string' | 'boolean';

/**
 * Tracks which primitive types were written. A target that reads a number back as a string would
 * otherwise cause a false violation. Lists and objects are ignored, because a workload may add
 * single elements and read them as a list.
 */
export class WrittenTypeTracker {
  readonly #seen = new Set<PrimitiveType>();
  /** The functions that have returned a written value. */
  readonly #proven = new Set<string>();
  #hasLargeValue = false;
  /** A custom workload may write the empty string, which then means no absent key. */
  hasEmptyString = false;

  get isEmpty(): boolean {
    return this.#seen.size === 0;
  }

  /** Records the type of an invoked value, or of its elements, such as the pair of a `cas`. */
  recordWrittenValue(value: Json): void {
    if (Array.isArray(value)) for (const one of value) this.recordWrittenValue(one);
    this.hasEmptyString ||= value === '';
    const type = primitiveTypeOf(value);
    if (typeof value === 'string' && value.startsWith(LARGE_VALUE_PREFIX))
      this.#hasLargeValue = true;
    else if (type !== undefined) this.#seen.add(type);
  }

  /** Whether the client has shown that it decodes the results of this function correctly. */
  hasReturnedWrittenValue(f: string): boolean {
    return this.#proven.has(f);
  }

  recordProof(f: string): void {
    this.#proven.add(f);
  }

  /** Records a result. Zero, false and '' show nothing, because a client may use them as defaults. */
  recordReturnedValue(f: string, value: Json): void {
    if (this.#proven.has(f)) return;
    const parts: readonly Json[] = Array.isArray(value) ? value : [value];
    const isWritten = (part: Json): boolean => {
      const type = primitiveTypeOf(part);
      return Boolean(part) && type !== undefined && this.#seen.has(type);
    };
    if (parts.some(isWritten)) this.#proven.add(f);
  }

  /** Returns the end of an error message if values were written, but none of this value's type. */
  describeUnwrittenType(value: Json): string | undefined {
    // A large value explains a string, even a damaged one, but not a number in quotes.
    if (this.#hasLargeValue && typeof value === 'string' && !/^-?\d+$/.test(value))
      return undefined;
    const type = primitiveTypeOf(value);
    if (this.#seen.size === 0 || type === undefined || this.#seen.has(type)) return undefined;
    return `has a ${type} value, but no ${type} was ever written`;
  }
}

/** Keeps a tracker for each model, because the workloads of one run may write different types. */
export class WrittenTypesByModel {
  readonly #trackers = new Map<string, WrittenTypeTracker>();
  readonly #priorValues: Json[] = [];

  /** Records a value that another process has written. */
  recordPriorValue(value: Json): void {
    this.#priorValues.push(value);
    for (const tracker of this.#trackers.values()) tracker.recordWrittenValue(value);
  }

  of(model: string): WrittenTypeTracker {
    const tracker = this.#trackers.get(model) ?? new WrittenTypeTracker();
    if (!this.#trackers.has(model)) tracker.recordWrittenValue(this.#priorValues);
    this.#trackers.set(model, tracker);
    return tracker;
  }
}

function primitiveTypeOf(value: Json): PrimitiveType | undefined {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'number') return 'number';
  return typeof value === 'boolean' ? 'boolean' : undefined;
}
