import type { Json } from '../../checker/index.ts';
import type { Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';

/**
 * Wraps a target so that its clients prefix every key, which isolates a run from the data of
 * earlier runs. The history records keys without the prefix.
 */
export function withKeyPrefix(target: Target, prefix: string): Target {
  const { requests } = target;
  const addPrefix = (invocation: Invocation): Invocation =>
    isMultiKeyTransaction(invocation)
      ? { ...invocation, value: renameKeys(invocation.value, (key) => `${prefix}${key}`) }
      : { ...invocation, key: `${prefix}${invocation.key ?? ''}` };
  const removePrefix = (key: string): string =>
    key.startsWith(prefix) ? key.slice(prefix.length) : key;
  return {
    ...target,
    ...(requests !== undefined && {
      requests: {
        buildRequest: (invocation, options) =>
          requests.buildRequest(addPrefix(invocation), options),
        parseResponse: (invocation, body, options) =>
          requests.parseResponse(addPrefix(invocation), body, options),
      },
    }),
    connect(...args) {
      const client = target.connect(...args);
      return {
        invoke(invocation, deadlineNs) {
          const completed = client.invoke(addPrefix(invocation), deadlineNs);
          if (!isMultiKeyTransaction(invocation)) return completed;
          return completed.then((one) =>
            one.type === 'ok' ? { ...one, value: renameKeys(one.value, removePrefix) } : one,
          );
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}

/** Detects a transaction with a key in each step: `[["append","k1",5],["r","k2",null]]`. */
export function isMultiKeyTransaction({ f, key }: Invocation): boolean {
  return f === 'txn' && key === undefined;
}

function renameKeys(microOps: Json, rename: (key: string) => string): Json {
  if (!Array.isArray(microOps)) return microOps;
  return microOps.map((microOp: Json) =>
    Array.isArray(microOp) ? microOp.with(1, rename(String(microOp[1]))) : microOp,
  );
}
