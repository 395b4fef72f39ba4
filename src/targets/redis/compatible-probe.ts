import type { NodeStatus, ProbeFailure, Target } from '../../contracts/target.ts';
import { variableOf } from '../../lib/endpoint.ts';
import { ProbeConnections } from '../endpoints/probe-connections.ts';
import { Connection, makeRemainingTimeGetter } from './connection.ts';
import { isErrorReply } from './reply.ts';

/**
 * Creates a probe for any store with Redis's protocol. It reports no role, because `INFO` calls the
 * primary of every shard a master, and also every member of a consensus group.
 */
export function makeCompatibleProbe(): Target['probe'] {
  const connections = new ProbeConnections(
    (url) => new Connection(url),
    (url) => variableOf(url) !== undefined,
  );
  return (url, timeoutNs) =>
    connections.lend(
      url,
      timeoutNs,
      async (connection, limitNs): Promise<NodeStatus | ProbeFailure> => {
        const leftNs = makeRemainingTimeGetter(limitNs);
        const pong = await connection.sendAndReadReply(['PING'], leftNs());
        if (pong.type !== 'reply') return { failure: pong.error };
        if (isErrorReply(pong.reply)) return { failure: pong.reply.refusal };
        const info = await connection.sendAndReadReply(['CLUSTER', 'INFO'], leftNs());
        if (info.type !== 'reply') return { failure: info.error };
        // A store without Cluster mode responds with an error.
        const isDown = typeof info.reply === 'string' && info.reply.includes('cluster_state:fail');
        return isDown ? { failure: 'the node reports cluster_state:fail' } : {};
      },
    );
}
