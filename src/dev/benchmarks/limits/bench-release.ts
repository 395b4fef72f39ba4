import type { Scenario } from '../../acceptance/scenario.ts';
import { requireThroughputOfCommit } from '../earlier-throughput.ts';

const RELEASE = '945d3a93';
/** The target's clients generate the first load, and autocannon the second. */
const LOADS = [
  '--target redis --operations read,mixed:90/10,ycsb-a',
  '--target raft --set raft.fsync=never --operations mixed:90/10',
].map((load) => `${load} --nodes 1 --connections 64`);

export const benchRelease: Scenario = {
  name: 'bench-release',
  promise: `the closed-loop throughput of gong bench is at most 5 % below that of ${RELEASE}`,
  needs: ['redis'],
  run: (context) => requireThroughputOfCommit(RELEASE, LOADS, context),
};
