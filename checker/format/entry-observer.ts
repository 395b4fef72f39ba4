import type { Json } from '../history/history.ts';

/** The fields of an entry, under their names in the file. */
export type ObservedEntry = { readonly [name: string]: Json | undefined };

/** Receives the entries of a file while it is read, to collect the parts that columns do not keep. */
export interface EntryObserver {
  /** The fast paths leave each entry with one of these additional fields to the general reader. */
  readonly fields: readonly string[];
  /**
   * Is called once for each entry, in order. The general reader passes the whole entry. A fast path
   * may omit all fields except these:
   *
   * - `process`, `type` and `f`
   * - the `value` of a `fail` or an `info`
   * - in JSON and EDN, the `time`, `node`, `key` and `value` of the invocation of a read
   */
  observe(entry: ObservedEntry, line: number): void;
}
