import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type { WorkloadSetting } from '../src/contracts/workload.ts';

export const GROUP_OPS: WorkloadSetting = {
  name: 'groupOps',
  what: 'the maximum number of transactions per key group before a new group replaces it',
  fallback: 100,
  min: 1,
  max: 100_000,
  isWhole: true,
};

/** One micro-operation of a transaction, such as `["write","a",5]`. */
export type MicroOp = readonly [kind: string, letter: string, value: Json];

export const READ = (letter: string): MicroOp => ['read', letter, null];

/** @param key - the name of the key group, whose keys the micro-operations name by letter */
export function transaction(key: string, parts: readonly MicroOp[]): Invocation {
  return { f: 'txn', key, value: parts };
}

export function microOpsOf(value: Json): readonly MicroOp[] {
  return Array.isArray(value) ? (value as readonly MicroOp[]) : [];
}

/** Returns the letters that name the keys of a group. */
export function lettersOf(count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => String.fromCodePoint(97 + i));
}
