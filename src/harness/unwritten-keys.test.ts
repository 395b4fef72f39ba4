import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import type { Completion } from '../contracts/client.ts';
import type { WaitingTransaction } from '../contracts/transaction-steps.ts';
import type { FinishedOperation } from './recorder.ts';
import { UnwrittenKeyTracker } from './unwritten-keys.ts';

test('a final write omits the wait that may have aborted its transaction', () => {
  const tracker = new UnwrittenKeyTracker(listAppend, {
    keyOps: 100,
    concurrency: 2,
    values: undefined,
  });
  const record = (invocation: WaitingTransaction, completion: Completion) =>
    tracker.record({ node: 'n1', invocation, completion } as FinishedOperation, () => false);
  record({ f: 'txn', value: [['append', 'k0', 1]] }, { type: 'ok', value: null });
  record(
    { f: 'txn', value: [['append', 'k1', 1]], wait: { afterSteps: 1, ms: 4000 } },
    { type: 'fail', error: 'snapshot too old' },
  );
  expect(tracker.sample([]).map(({ drawWrite }) => drawWrite())).toEqual([
    { f: 'txn', value: [['append', 'k1', 2]] },
  ]);
});
