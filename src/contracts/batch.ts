/** Batches of writes, with which a benchmark loads its keys. They never appear in a history. */
import type { Json } from '../../checker/index.ts';
import type { Invocation } from './client.ts';

/**
 * Writes several distinct registers. The invocation's `value` is a list of `BatchEntry`, and its
 * `key` is a prefix of all their keys, so a wrapper that prefixes keys needs no special case.
 *
 * A batch need not be atomic. Unless it completes with `ok`, any of its writes may have happened.
 */
export const WRITE_BATCH = 'write-batch';

export type BatchEntry = readonly [key: string, value: Json];

/** Describes a target whose clients of registers accept `WRITE_BATCH`. */
export interface BatchLoading {
  /** The most keys in one batch. A server with its default settings must accept this many. */
  readonly keysMax: number;
  /**
   * Does the maintenance that the store would otherwise do during the measurements.
   *
   * @throws if the store refuses, or `signal` aborts
   */
  finish?(url: string, signal: AbortSignal): Promise<void>;
}

/** The write of one register, whose value is JSON text. */
export interface EncodedWrite {
  readonly type: 'put';
  readonly key: string;
  readonly value: string;
}

export function encodeBatch({
  key: prefix = '',
  value: entries,
}: Invocation): readonly EncodedWrite[] {
  return (entries as readonly BatchEntry[]).map(([key, value]) => ({
    type: 'put',
    key: prefix + key,
    value: JSON.stringify(value),
  }));
}
