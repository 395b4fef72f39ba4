import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import type { FoundProgram } from '../install/find.ts';

/** A loopback address on which no node listens. */
const DEAD_END = '127.0.0.2';

/** Returns the command of one server with JetStream enabled. */
export function natsNode(request: LaunchRequest, { file, env }: FoundProgram): LaunchSpec {
  const { node, dataDir, host, clientPort, peers } = request;
  const args = [
    '--jetstream',
    `--server_name=${node}`,
    `--store_dir=${dataDir}`,
    `--addr=${host}`,
    `--port=${clientPort}`,
    ...(peers.length === 0 ? [] : clusterFlags(request)),
  ];
  return { command: file, args, env };
}

function clusterFlags({ host, peerPort, peers }: LaunchRequest): readonly string[] {
  return [
    '--cluster_name=gong',
    `--cluster=nats://${host}:${peerPort}`,
    `--routes=${peers.map((peer) => `nats://${peer.host}:${peer.port}`).join(',')}`,
    // Servers gossip and dial advertised addresses, and a real one would bypass the links.
    `--cluster_advertise=${DEAD_END}:${peerPort}`,
  ];
}
