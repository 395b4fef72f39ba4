import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import { UnwrittenKeyTracker } from './unwritten-keys.ts';

test('a final write omits the wait that may have aborted its transaction', () => {
  const tracker = new UnwrittenKeyTracker(listAppend, { keyOps: 100 });
  const record = (invocation, completion) =>
    tracker.record({ node: 'n1', invocation, completion }, () => false);
  record({ f: 'txn', value: [['append', 'k0', 1]] }, { type: 'ok' });
  record(
    { f: 'txn', value: [['append', 'k1', 1]], wait: { afterSteps: 1, ms: 4000 } },
    { type: 'fail', error: 'snapshot too old' },
  );
  expect(tracker.sample([]).map(({ drawWrite }) => drawWrite())).toEqual([
    { f: 'txn', value: [['append', 'k1', 2]] },
  ]);
});
