import type { BuiltInClientTargetDefinition } from 'gong/target';

export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 'etcd' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 3,
  hasLeader: true,
  launch: ({ node, host, clientPort, peerPort, dataDir, nodes }) => ({
    command: 'etcd',
    args: [
      `--name=${node}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=http://${host}:${clientPort}`,
      `--advertise-client-urls=http://${host}:${clientPort}`,
      `--listen-peer-urls=http://${host}:${peerPort}`,
      `--initial-advertise-peer-urls=http://${host}:${peerPort}`,
      `--initial-cluster=${nodes.map((one) => `${one.id}=http://${one.host}:${one.peerPort}`).join()}`,
    ],
  }),
};
