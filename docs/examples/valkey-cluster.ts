import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { BuiltInClientTargetDefinition } from 'gong/target';

/** Valkey in Cluster mode. The shards have no replicas, so no failover can lose a write. */
export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 'redis' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 3,
  answersAlone: true,
  launch: ({ host, clientPort, peerPort, dataDir }) => ({
    command: 'valkey-server',
    args: [
      `--bind ${host} --port ${clientPort} --protected-mode no`,
      `--cluster-enabled yes --cluster-port ${peerPort} --cluster-node-timeout 1000`,
      '--appendonly yes --appendfsync always',
    ].flatMap((line) => line.split(' ')),
    cwd: dataDir,
  }),
  async bootstrap(nodes) {
    const addresses = nodes.map(({ host, clientPort }) => `${host}:${clientPort}`);
    await promisify(execFile)('valkey-cli', ['--cluster', 'create', ...addresses, '--cluster-yes']);
  },
};
