import type { Client } from '../contracts/client.ts';
import type { Polling } from '../contracts/workload.ts';
import type { ClientDependencies } from './interpreter/ports.ts';

/**
 * Returns a function that creates clients which replace their connections regularly, between two
 * operations. A load balancer chooses a replica for each connection, so a client that kept its
 * connection would observe only one of them.
 */
export function renewConnections(
  { connect, clock }: ClientDependencies,
  polling: Polling,
  concurrency: number,
): ClientDependencies['connect'] {
  let created = 0;
  return (node, process): Client => {
    const lifetimeNs = polling.connectionNs(process % concurrency);
    let client = connect(node, process);
    // Multiples of the golden ratio spread the renewals evenly, however many clients there are.
    let expiryNs = clock.now() + lifetimeNs * ((++created * 0.618) % 1);
    let hasWritten = false;
    return {
      async invoke(invocation, deadlineNs) {
        const isWrite = invocation.f !== 'read';
        // A proxy may promise that a connection reads its own writes.
        if (clock.now() >= expiryNs && (isWrite || !hasWritten)) {
          const expired = client;
          [client, expiryNs] = [connect(node, process), clock.now() + lifetimeNs];
          await expired[Symbol.asyncDispose]();
        }
        hasWritten = isWrite;
        return client.invoke(invocation, deadlineNs);
      },
      [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
    };
  };
}
