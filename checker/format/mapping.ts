import type { TimeUnit } from './timestamps.ts';

/** Translates a file's field, type and function names to Gong's. */
export interface Mapping {
  /** Maps Gong's field names to the file's. Nested fields use a path such as `response.value`. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Maps the file's event types to invoke, ok, fail or info. */
  readonly types?: Readonly<Record<string, string>>;
  /** Maps the file's function names to the model's. */
  readonly functions?: Readonly<Record<string, string>>;
  /** The unit of numeric timestamps. Inferred from the values by default. */
  readonly timeUnit?: TimeUnit;
}
