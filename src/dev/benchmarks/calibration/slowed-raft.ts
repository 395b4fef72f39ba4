import { setImmediate } from 'node:timers/promises';
import type { TargetDefinition } from '../../../contracts/target.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';

const raft = makeRaftTarget();
const PLANTED_DELAY_SHARE = 0.1;

/**
 * The reference node with planted slowdowns. `--set slowed.by=0.1` makes the nodes use 10 % more
 * CPU, and `--read-mode delayed` withholds each response for 10 % of its latency.
 */
export const target: TargetDefinition = {
  name: 'slowed-raft',
  functions: ['read', 'write', 'cas'],
  readModes: ['linearizable', 'delayed'],
  hasLeader: true,
  simultaneous: true,
  promises: (context) => raft.promises({ ...context, readMode: 'linearizable' }),
  resolveSettings({ 'slowed.by': share, ...settings }) {
    return { ...raft.resolveSettings(settings), 'slowed.by': share ?? 'none' };
  },
  launch({ settings: { 'slowed.by': share = 'none', ...settings }, ...request }) {
    const slower = new URL('./slower.ts', import.meta.url);
    slower.searchParams.set('share', share);
    const { command, args, env } = raft.launch({ ...request, settings });
    return { command, args: share === 'none' ? args : ['--import', slower.href, ...args], env };
  },
  async probe(url, timeoutNs) {
    const status = await raft.probe(url, timeoutNs);
    return 'failure' in status ? undefined : status;
  },
  connect(url, options) {
    const client = raft.connect(url, { ...options, readMode: 'linearizable' });
    const share = options.readMode === 'delayed' ? PLANTED_DELAY_SHARE : 0;
    return {
      async invoke(invocation, deadlineNs) {
        const beganMs = performance.now();
        const completion = await client.invoke(invocation, deadlineNs);
        const endMs = beganMs + (1 + share) * (performance.now() - beganMs);
        // Timers are too coarse for a fraction of a millisecond.
        while (performance.now() < endMs) await setImmediate();
        const isCas = completion.type === 'ok' && invocation.f === 'cas';
        return isCas ? { applied: true, ...completion } : completion;
      },
      close: async () => client[Symbol.asyncDispose](),
    };
  },
};
