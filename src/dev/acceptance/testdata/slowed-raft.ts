import type { TargetDefinition } from '../../../contracts/target.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';

const raft = makeRaftTarget();

/** The reference node as a target; `--set slowed.by=0.1` makes it use 10 % more CPU. */
export const target: TargetDefinition = {
  name: 'slowed-raft',
  functions: ['read', 'write'],
  readModes: [...raft.readModes],
  hasLeader: true,
  promises: (context) => raft.promises(context),
  resolveSettings({ 'slowed.by': share = '0', ...settings }) {
    return { ...raft.resolveSettings(settings), 'slowed.by': share };
  },
  launch({ settings: { 'slowed.by': share = '0', ...settings }, ...request }) {
    const slower = new URL('../../benchmarks/calibration/slower.ts', import.meta.url);
    slower.searchParams.set('share', share);
    const { command, args, env } = raft.launch({ ...request, settings });
    return { command, args: ['--import', slower.href, ...args], env };
  },
  probe: (url, timeoutNs) => raft.probe(url, timeoutNs),
  connect: (url, options) => raft.connect(url, options),
};
