import type { Client } from '../contracts/client.ts';
import type { Clock } from '../contracts/clock.ts';

/**
 * Returns a function that creates clients which replace their connections regularly, between two
 * operations. A load balancer chooses a replica for each connection, so a client that kept its
 * connection would observe only one of them.
 */
export function renewConnections<Node>(
  connect: (node: Node) => Client,
  clock: Clock,
  lifetimeNs: number,
): (node: Node) => Client {
  let created = 0;
  return (node) => {
    let client = connect(node);
    // Multiples of the golden ratio spread the renewals evenly, however many clients there are.
    let expiryNs = clock.now() + lifetimeNs * ((++created * 0.618) % 1);
    return {
      async invoke(invocation, deadlineNs) {
        if (clock.now() >= expiryNs) {
          const expired = client;
          [client, expiryNs] = [connect(node), clock.now() + lifetimeNs];
          await expired[Symbol.asyncDispose]();
        }
        return client.invoke(invocation, deadlineNs);
      },
      [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
    };
  };
}
