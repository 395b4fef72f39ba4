import type { TargetDefinition } from 'gong/target';
import { target as store } from './my-target.ts';

/** The same store, but Gong starts it: one process for each node. */
export const target: TargetDefinition = {
  ...store,
  launch: ({ clientPort, peerPort, dataDir, peers }) => ({
    command: './my-store',
    args: [
      `--port=${clientPort}`,
      `--peer-port=${peerPort}`,
      `--data=${dataDir}`,
      ...peers.map(({ host, port }) => `--peer=${host}:${port}`),
    ],
  }),
};
