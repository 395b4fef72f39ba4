import type { RunFlags } from './options.ts';

export const DEFAULT_RUN_FLAGS: RunFlags = {
  target: 'raft',
  cluster: 'local',
  duration: '30s',
  concurrency: '10',
  operationTimeout: '1.5s',
  keyOps: '200',
  nemesis: 'none',
  nemesisInterval: '5s',
  hookTimeout: '30s',
  threshold: [],
  readFrom: 'any',
  set: [],
  budget: '60s,2GiB',
  resultsDir: 'results',
  suite: 'run',
};
