import type { Json } from '../history/history.ts';
import { isArray } from '../history/json.ts';
import { isTxnStepList, WRITE_STEP_NAMES } from '../steps.ts';

/** The functions that read an object. */
export const READ_FUNCTIONS: readonly string[] = ['read', 'get'];

/** The functions that take no argument and return their value in the response. */
export const NULLARY_FUNCTIONS: readonly string[] = [
  ...READ_FUNCTIONS,
  'dequeue',
  'pop',
  'acquire',
  'generate',
  'drain',
];

/** The conditional functions. A boolean response indicates whether the condition held. */
export const CONDITIONAL_FUNCTIONS: readonly string[] = ['cas', 'delete', 'acquire'];

/** Functions that store their argument. */
export const WRITE_FUNCTIONS: readonly string[] = [
  'write',
  'put',
  'add',
  'push',
  'append',
  'enqueue',
  'cas',
];

/** Functions that replace the value of a register. */
export const OVERWRITE_FUNCTIONS: readonly string[] = ['write', 'put'];

/** The commands of Redis and of most caches. */
export const KV_FUNCTION_BY_COMMAND: ReadonlyMap<string, string> = new Map([
  ['set', 'put'],
  ['del', 'delete'],
]);

/** Whether a function takes no argument and returns data. */
export function isQuery(f: unknown): boolean {
  return typeof f === 'string' && f !== 'acquire' && NULLARY_FUNCTIONS.includes(f);
}

/** Returns the values that an operation with this argument stores. */
export function listWrittenValues(f: unknown, argument: Json): readonly Json[] {
  if (f === 'cas') return isArray(argument) ? argument.slice(1) : [];
  // The steps of the model `txn-kv` include comparisons and deletes.
  if (isArray(argument) && (f === 'txn' || isTxnStepList(argument)))
    return argument.flatMap((step) =>
      isArray(step) && WRITE_STEP_NAMES.includes(step[0] ?? null) ? step.slice(2) : [],
    );
  return typeof f === 'string' && WRITE_FUNCTIONS.includes(f) ? [argument] : [];
}
