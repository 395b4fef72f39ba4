import type { TargetDefinition } from 'gong/target';
import { target as strong } from './target.ts';

const { protocol: _protocol, ...withoutProtocol } = strong;

/** The same server with a documented weakness, which must not hide the bugs that need no kill. */
export const target: TargetDefinition = {
  ...withoutProtocol,
  promises: () => ({
    consistency: 'linearizable',
    weaknesses: [
      { allows: ['lost-write', 'stale-read'], faults: ['kill'], note: 'a kill may lose writes' },
    ],
  }),
};
