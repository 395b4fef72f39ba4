/** The keys of `MODELS`, as literals for the type checker. */
export const MODEL_NAMES = [
  'register',
  'cas-register',
  'kv',
  'set',
  'grow-counter',
  'counter',
  'queue',
  'unordered-queue',
  'stack',
  'mutex',
  'reentrant-mutex',
  'fenced-lock',
  'lease-lock',
  'append-list',
  'multi-register',
  'txn-kv',
  'lagging-register',
  'etcd',
  'unique-ids',
  'bank',
  'overdraft-bank',
  'kubernetes',
  'echo',
] as const;

/** The name of a built-in model. */
export type ModelName = (typeof MODEL_NAMES)[number];
