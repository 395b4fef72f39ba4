import type { Json } from '../../../checker/index.ts';
import { encodeBatch, type EncodedWrite, WRITE_BATCH } from '../../contracts/batch.ts';
import type { Completion, Invocation, ServedByMetadata } from '../../contracts/client.ts';
import { toCounterResult, toListResult } from '../../contracts/damaged-results.ts';
import type { Command } from '../kv/commands.ts';
import type { JsonResponseValue } from '../kv/datum.ts';
import { TTL_MS_MAX } from '../kv/limits.ts';
import type { ReadableDataStructure } from '../kv/state-machine.ts';
import type { TransactionCondition, Operation } from '../kv/transaction.ts';
import type { NullableStringValue } from '../kv/value.ts';

/** A request to the key-value store. */
export type Call =
  | { readonly type: 'command'; readonly command: Command }
  | { readonly type: 'read'; readonly of: ReadableDataStructure; readonly key: string };

/** The store's response to a call. `applied` is false when the command's condition did not hold. */
export interface CallResponse {
  readonly value: JsonResponseValue;
  readonly applied: boolean;
}

/** Translates the operations of one checker model into store calls, and responses into results. */
interface OperationCallTranslator {
  /** The operation names (`f`) that the model supports. */
  readonly functions: readonly string[];
  /** Returns undefined when `value` is not a valid argument for `f`. */
  call(f: string, key: string, value: Json): Call | undefined;
  result(f: string, value: Json, response: CallResponse): Json;
}

/** Values are stored as JSON strings; null means that the key is absent. */
function encodeStoredValue(value: Json): NullableStringValue {
  return value === null ? null : JSON.stringify(value);
}

/** A value that is not JSON was not written by Gong. It is passed on for the checker to reject. */
function decodeStoredValue(value: JsonResponseValue): Json {
  if (typeof value !== 'string') return value;
  try {
    return JSON.parse(value) as Json;
  } catch {
    return value;
  }
}

function toCommandCall(command: Command): Call {
  return { type: 'command', command };
}

function parsePair(value: Json): readonly [Json, Json] | undefined {
  if (!Array.isArray(value)) return undefined;
  const [first = null, second = null]: readonly Json[] = value;
  return [first, second];
}

const REGISTER_TRANSLATOR: OperationCallTranslator = {
  functions: ['read', 'write', 'cas', 'delete'],
  call(f, key, value) {
    if (f === 'read') return { type: 'read', of: 'value', key };
    if (f === 'delete') return toCommandCall({ type: 'delete', key });
    if (f === 'cas') {
      const pair = parsePair(value);
      if (pair === undefined) return undefined;
      const [from, to] = [encodeStoredValue(pair[0]), encodeStoredValue(pair[1])];
      return toCommandCall({ type: 'cas', key, from, to });
    }
    const text = encodeStoredValue(value);
    // A history uses null for an absent key, so writing null deletes the key.
    return toCommandCall(
      text === null ? { type: 'delete', key } : { type: 'put', key, value: text },
    );
  },
  result: (f, value, response) => (f === 'read' ? decodeStoredValue(response.value) : value),
};

/** The `kv` model stores strings without JSON encoding, so that they can be appended to. */
const KV_TRANSLATOR: OperationCallTranslator = {
  functions: ['get', 'put', 'delete', 'cas', 'append'],
  call(f, key, value) {
    if (f === 'get') return { type: 'read', of: 'value', key };
    if (f === 'delete') return toCommandCall({ type: 'delete', key });
    if (f === 'cas') {
      const [from, to] = parsePair(value) ?? [0, 0];
      if (!isStringOrNull(from) || !isStringOrNull(to)) return undefined;
      return toCommandCall({ type: 'cas', key, from, to });
    }
    if (typeof value !== 'string') return undefined;
    return toCommandCall({ type: f === 'put' ? 'put' : 'append', key, value });
  },
  result: (f, value, response) => (f === 'get' ? response.value : value),
};

function isStringOrNull(value: Json): value is NullableStringValue {
  return value === null || typeof value === 'string';
}

const COUNTER_TRANSLATOR: OperationCallTranslator = {
  functions: ['read', 'incr', 'add'],
  call(f, key, value) {
    if (f === 'read') return { type: 'read', of: 'value', key };
    return typeof value === 'number' ? toCommandCall({ type: 'incr', key, by: value }) : undefined;
  },
  result(f, value, response) {
    if (f === 'add') return value;
    return toCounterResult(
      f === 'read' ? (decodeStoredValue(response.value) ?? 0) : response.value,
    );
  },
};

/** A list is stored as one string: the JSON of each element, followed by a comma. */
const LIST_TRANSLATOR: OperationCallTranslator = {
  functions: ['read', 'append'],
  call(f, key, value) {
    if (f === 'read') return { type: 'read', of: 'value', key };
    return toCommandCall({ type: 'append', key, value: `${JSON.stringify(value)},` });
  },
  result: (f, value, response) => (f === 'read' ? decodeList(response.value) : value),
};

function decodeList(value: JsonResponseValue): Json {
  return toListResult(
    typeof value === 'string' ? decodeStoredValue(`[${value.slice(0, -1)}]`) : value,
  );
}

const SET_TRANSLATOR: OperationCallTranslator = {
  functions: ['read', 'add'],
  call(f, key, value) {
    if (f === 'read') return { type: 'read', of: 'set', key };
    return toCommandCall({ type: 'set-add', key, element: JSON.stringify(value) });
  },
  result(f, value, response) {
    if (f !== 'read') return value;
    return Array.isArray(response.value)
      ? response.value.map(decodeStoredValue)
      : toListResult(response.value);
  },
};

const QUEUE_TRANSLATOR: OperationCallTranslator = {
  functions: ['enqueue', 'dequeue'],
  call: (f, key, value) =>
    toCommandCall(
      f === 'enqueue'
        ? { type: 'enqueue', key, element: JSON.stringify(value) }
        : { type: 'dequeue', key },
    ),
  result: (f, value, response) => (f === 'enqueue' ? value : decodeStoredValue(response.value)),
};

/** A lock without expiry gets the store's maximum TTL, which is longer than any run. */
function parseTtlMs(time: Json): number | undefined {
  if (time === null) return TTL_MS_MAX;
  return typeof time === 'number' ? time : undefined;
}

const LOCK_TRANSLATOR: OperationCallTranslator = {
  functions: ['acquire', 'renew', 'release'],
  call(f, key, value) {
    if (f === 'acquire') {
      const ttlMs = parseTtlMs(value);
      return ttlMs === undefined
        ? undefined
        : toCommandCall({ type: 'acquire', key, owner: 'gong', ttlMs });
    }
    const [token, time] = f === 'renew' ? (parsePair(value) ?? [null, null]) : [value, null];
    const ttlMs = parseTtlMs(time);
    if (typeof token !== 'number' || ttlMs === undefined) return undefined;
    return toCommandCall(
      f === 'renew' ? { type: 'renew', key, token, ttlMs } : { type: 'release', key, token },
    );
  },
  result: (f, value, response) => (f === 'acquire' ? response.value : value),
};

/** The keys of a transaction group are stored with the prefix `GROUP/`. */
const TRANSACTION_TRANSLATOR: OperationCallTranslator = {
  functions: ['txn'],
  call(_, group, value) {
    const compares: TransactionCondition[] = [];
    const success: Operation[] = [];
    for (const [microOp, operand, wanted] of parseMicroOps(value)) {
      const key = `${group}/${typeof operand === 'string' ? operand : JSON.stringify(operand)}`;
      const text = encodeStoredValue(wanted);
      if (microOp === 'if') compares.push({ key, is: '=', value: text });
      else if (microOp === 'read' || microOp === 'r') success.push({ type: 'get', key });
      else if (microOp === 'delete' || text === null) success.push({ type: 'delete', key });
      else success.push({ type: 'put', key, value: text });
    }
    return toCommandCall({ type: 'txn', compares, success, failure: [] });
  },
  result(_, value, response) {
    if (!response.applied) return value;
    const results = Array.isArray(response.value) ? response.value : [];
    let at = 0;
    return parseMicroOps(value).map(([microOp, key, operand]): Json => {
      const answer = microOp === 'if' ? null : decodeStoredValue(results[at++] ?? null);
      return [microOp, key, microOp === 'read' || microOp === 'r' ? answer : operand];
    });
  },
};

/**
 * Translates unconditional transactions of `r`, `append` and `w` micro-operations.
 *
 * @param decodeRead - converts a stored value into the result of a read
 */
function makeTransactionTranslator(
  decodeRead: (stored: JsonResponseValue) => Json,
): OperationCallTranslator {
  return {
    functions: ['txn'],
    call(_f, _key, value) {
      const success = parseMicroOps(value).map(([microOp, operand, written]): Operation => {
        const key = typeof operand === 'string' ? operand : JSON.stringify(operand);
        const text = JSON.stringify(written);
        if (microOp === 'r') return { type: 'get', key };
        return microOp === 'w'
          ? { type: 'put', key, value: text }
          : { type: 'append', key, value: `${text},` };
      });
      return toCommandCall({ type: 'txn', compares: [], success, failure: [] });
    },
    result(_, value, response) {
      const results = Array.isArray(response.value) ? response.value : [];
      return parseMicroOps(value).map(([microOp, key, operand], i): Json => [
        microOp,
        key,
        microOp === 'r' ? decodeRead(results[i] ?? null) : operand,
      ]);
    },
  };
}

function parseMicroOps(value: Json): readonly (readonly [Json, Json, Json])[] {
  if (!Array.isArray(value)) return [];
  return value.map((part: Json): readonly [Json, Json, Json] => {
    const [microOp = null, key = null, operand = null]: readonly Json[] = Array.isArray(part)
      ? part
      : [];
    return [microOp, key, operand];
  });
}

const TRANSLATORS_BY_MODEL: ReadonlyMap<string, OperationCallTranslator> = new Map([
  ['register', REGISTER_TRANSLATOR],
  ['cas-register', REGISTER_TRANSLATOR],
  ['kv', KV_TRANSLATOR],
  ['set', SET_TRANSLATOR],
  ['grow-counter', COUNTER_TRANSLATOR],
  ['counter', COUNTER_TRANSLATOR],
  ['queue', QUEUE_TRANSLATOR],
  ['unordered-queue', QUEUE_TRANSLATOR],
  ['lease-lock', LOCK_TRANSLATOR],
  ['append-list', LIST_TRANSLATOR],
  ['multi-register', TRANSACTION_TRANSLATOR],
  ['txn-kv', TRANSACTION_TRANSLATOR],
  ['list-append', makeTransactionTranslator((stored) => decodeList(stored) ?? [])],
  ['rw-transactions', makeTransactionTranslator(decodeStoredValue)],
]);

export const SUPPORTED_MODELS: readonly string[] = [...TRANSLATORS_BY_MODEL.keys()];

/** Whether read modes apply to the model. Queues, locks and transactions use only commands. */
export function modelHasReads(model: string): boolean {
  return (
    TRANSLATORS_BY_MODEL.get(model)?.functions.some((f) => f === 'read' || f === 'get') ?? true
  );
}

export const SUPPORTED_OPERATION_NAMES: readonly string[] = [
  ...new Set([...TRANSLATORS_BY_MODEL.values()].flatMap(({ functions }) => functions)),
];

/** Operations whose condition can fail; the history then records `applied: false`. */
const CONDITIONAL_OPERATION_NAMES = ['cas', 'acquire', 'renew', 'release', 'txn'];

/** Returns the store call for an operation, or undefined if the model has no such operation. */
export function toStoreCall(model: string, invocation: Invocation): Call | undefined {
  const { f, key = 'gong', value } = invocation;
  const translator = TRANSLATORS_BY_MODEL.get(model);
  if (f === WRITE_BATCH && translator === REGISTER_TRANSLATOR)
    return toCommandCall({
      type: 'txn',
      compares: [],
      success: encodeBatch(invocation),
      failure: [],
    });
  return translator?.functions.includes(f) === true ? translator.call(f, key, value) : undefined;
}

/** Returns the writes of a transaction that does nothing else, such as that of a `WRITE_BATCH`. */
export function findBatchWrites(command: Command): readonly EncodedWrite[] | undefined {
  if (command.type !== 'txn' || command.compares.length > 0) return undefined;
  const { success } = command;
  return success.every((one): one is EncodedWrite => one.type === 'put') ? success : undefined;
}

/** Converts the store's response into the completion that the history records. */
export function responseToCompletion(
  model: string,
  { f, value }: Invocation,
  response: CallResponse & { readonly served: ServedByMetadata },
): Completion {
  const result = TRANSLATORS_BY_MODEL.get(model)?.result(f, value, response) ?? null;
  const isObservation = !response.applied && CONDITIONAL_OPERATION_NAMES.includes(f);
  const done: Completion = { type: 'ok', value: result, ...response.served };
  return isObservation ? { ...done, applied: false } : done;
}
