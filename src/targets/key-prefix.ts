import type { Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';

type Json = Invocation['value'];

/**
 * The same target, whose clients put a prefix before every key: in a store that has lived before this
 * run, keys of an earlier one must not be taken for this one's. The history names keys without it.
 */
export function withKeyPrefix(target: Target, prefix: string): Target {
  const { requests } = target;
  const prefixed = (invocation: Invocation): Invocation =>
    hasKeysInParts(invocation)
      ? { ...invocation, value: renamed(invocation.value, (key) => `${prefix}${key}`) }
      : { ...invocation, key: `${prefix}${invocation.key ?? ''}` };
  const unprefixed = (key: string): string =>
    key.startsWith(prefix) ? key.slice(prefix.length) : key;
  return {
    ...target,
    ...(requests === undefined
      ? {}
      : {
          requests: {
            requestOf: (invocation, options) => requests.requestOf(prefixed(invocation), options),
          },
        }),
    connect(url, options) {
      const client = target.connect(url, options);
      return {
        async invoke(invocation, deadlineNs) {
          const completion = await client.invoke(prefixed(invocation), deadlineNs);
          if (completion.type !== 'ok' || !hasKeysInParts(invocation)) return completion;
          return { ...completion, value: renamed(completion.value, unprefixed) };
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}

/** Such a transaction names a key in each part: `[["append","k1",5],["r","k2",null]]`. */
export function hasKeysInParts({ f, key }: Invocation): boolean {
  return f === 'txn' && key === undefined;
}

function renamed(parts: Json, rename: (key: string) => string): Json {
  if (!Array.isArray(parts)) return parts;
  return parts.map((part: Json) =>
    Array.isArray(part) ? part.with(1, rename(String(part[1]))) : part,
  );
}
