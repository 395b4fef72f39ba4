import type { TargetDefinition } from '../../../targets/kit.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';

const raft = makeRaftTarget();

/** The clients of the raft target without its prepared requests, so `gong bench` does not use autocannon. */
export const target: TargetDefinition = {
  functions: ['read', 'write', 'cas'],
  promises: () => ({ consistency: 'linearizable' }),
  probe: async (url, timeoutNs) =>
    'failure' in (await raft.probe(url, timeoutNs)) ? undefined : {},
  connect(url, options) {
    const client = raft.connect(url, { ...options, readMode: 'linearizable' });
    return {
      async invoke(invocation, deadlineNs) {
        const completion = await client.invoke(invocation, deadlineNs);
        const isCas = invocation.f === 'cas' && completion.type === 'ok';
        return isCas ? { applied: true, ...completion } : completion;
      },
      close: async () => client[Symbol.asyncDispose](),
    };
  },
};
