import type { BuiltInClientTargetDefinition } from 'gong/target';

export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 'redis', definiteErrors: ['NOLEADER'] },
  promises: () => ({ consistency: 'linearizable' }),
  launch: ({ host, clientPort, dataDir }) => ({
    command: './my-store',
    args: [`--listen=${host}:${clientPort}`, `--data=${dataDir}`],
  }),
};
