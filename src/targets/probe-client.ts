/** Lets a run try requests that a target may not understand, outside its history. */
import type { Client } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';
import { findWrittenValue } from './large-values/codec.ts';

/** The arguments with which a client has connected to its node. */
export type NodeConnection = Parameters<Target['connect']>;

/** Reports each acknowledged write. Its node accepts writes, whatever the topology. */
export function observeWrites(
  target: Target,
  onWrite: (node: NodeConnection, deadlineNs: number) => void,
): Target {
  return {
    ...target,
    connect(...node) {
      const client = target.connect(...node);
      return {
        async invoke(invocation, deadlineNs) {
          const completion = await client.invoke(invocation, deadlineNs);
          if (completion.type === 'ok' && findWrittenValue(invocation) !== undefined)
            onWrite(node, deadlineNs);
          return completion;
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}

/** Returns a client whose errors do not end the run. */
export async function connectProbe(
  target: Target,
  [url, options, nodeUrls]: NodeConnection,
): Promise<Client> {
  const own = { ...options, isProbe: true };
  await target.prepareClients?.(url, own, 1);
  return target.connect(url, own, nodeUrls);
}
