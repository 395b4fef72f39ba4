import { expect, test } from 'vitest';
import { LOG_START } from '../../raft/core/log.ts';
import type { RestoredState } from '../../raft/core/core.ts';
import { DurableDiskState } from './disk-view.ts';
import { hard, logOf } from './testing/scripted-cluster.ts';

const found = (...terms: readonly number[]): RestoredState => ({
  hardState: hard(0),
  base: LOG_START,
  entries: logOf(...terms),
});

test('the disk view accepts any prefix of the records that were pending when the node died', () => {
  for (const [there, isExplained] of [
    [[], true],
    [[1], true],
    [[1, 1], true],
    [[1, 1, 1], true],
    [[2], false],
    [[1, 1, 1, 1], false],
  ] as const) {
    const view = new DurableDiskState();
    for (const entry of logOf(1, 1, 1))
      view.addPending({ write: 1, hardState: undefined, entries: [entry] });
    expect(view.explains(found(...there)), there.join()).toBe(isExplained);
  }
});

test('a settings record does not consume the pending records of the disk view', () => {
  const view = new DurableDiskState();
  view.addPending({ write: 1, hardState: undefined, entries: logOf(1) });
  view.written('wal', 10, [{ patienceNs: 5 }]);
  expect(view.explains(found(1))).toBe(true);
});
