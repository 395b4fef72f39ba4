import type { TargetDefinition } from 'gong/target';
import { target as store } from './my-target.ts';

export const target: TargetDefinition = {
  ...store,
  nodes: 3,
  container: {
    dockerfile: './Dockerfile',
    command: ({ clientPort, peerPort, dataDir, peers }) => [
      `--port=${clientPort}`,
      `--peer-port=${peerPort}`,
      `--data=${dataDir}`,
      ...peers.map(({ host, port }) => `--peer=${host}:${port}`),
    ],
  },
};
