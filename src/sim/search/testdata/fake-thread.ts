// A fake worker whose seed names select the outcome: `ok`, `fail`, `slow-fail`, `hang`, `die` or
// `throw`.
import { setTimeout } from 'node:timers/promises';
import { zeroCounts } from '../../coverage/coverage.ts';
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { SeedWorkerProtocol } from '../pool.ts';
import type { SeedRunSummary } from '../run-seed.ts';

function makeSeedOutcome(seed: string, isFailure: boolean): SeedRunSummary {
  const violation = { invariant: 'planted', section: '', sentence: seed, atNs: 1, nodes: [] };
  return {
    seed,
    violation: isFailure ? violation : undefined,
    simulatedNs: 1_000,
    cpuNs: 10,
    events: 100,
    operations: 1,
    coverage: zeroCounts(),
    liveness: {
      requests: 2,
      failedRequests: 1,
      elections: 1,
      needlessElections: 0,
      leaderlessNsMax: 5,
    },
    undecided: 0,
    digest: seed,
  };
}

new WorkerRequestServer<SeedWorkerProtocol>().serve(async ({ seed }) => {
  const what = seed.replace(/^\d+-/, '');
  // Block the thread, like a run that never ends.
  if (what === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  if (what === 'die') process.exit(3);
  if (what === 'throw') throw new Error('planted');
  if (what === 'slow-fail') await setTimeout(300);
  return makeSeedOutcome(seed, what.endsWith('fail'));
});
