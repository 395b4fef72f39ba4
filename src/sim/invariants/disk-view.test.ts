import { expect, test } from 'vitest';
import { LOG_START } from '../../raft/core/log.ts';
import type { RestoredState } from '../../raft/core/core.ts';
import { DurableDiskState } from './disk-view.ts';
import { makeHardState, logFromTerms } from './testing/scripted-cluster.ts';

const found = (...terms: readonly number[]): RestoredState => ({
  hardState: makeHardState(0),
  base: LOG_START,
  entries: logFromTerms(...terms),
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
    for (const entry of logFromTerms(1, 1, 1))
      view.trackUnwrittenWalRecords({ write: 1, hardState: undefined, entries: [entry] });
    expect(view.tryMatchRecoveredState(found(...there)), there.join()).toBe(isExplained);
  }
});

test('a settings record does not consume the pending records of the disk view', () => {
  const view = new DurableDiskState();
  view.trackUnwrittenWalRecords({ write: 1, hardState: undefined, entries: logFromTerms(1) });
  view.onWalWritten('wal', 10, [{ patienceNs: 5 }]);
  expect(view.tryMatchRecoveredState(found(1))).toBe(true);
});
