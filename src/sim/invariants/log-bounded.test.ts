import { expect, test } from 'vitest';
import { makeInvariants } from './invariants.ts';
import { logBytesMax } from './log-bounded.ts';
import { LogView } from './log-view.ts';
import { entry, logOf, ScriptedCluster } from './testing/scripted-cluster.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { logIndex, term } from '../../raft/core/types.ts';

const long = (index: number): ReturnType<typeof entry> => entry(index, 1, 'x'.repeat(50));

test('committed entries beyond the in-memory limit violate log-bounded (§7)', () => {
  const cluster = new ScriptedCluster(1, (options) =>
    makeInvariants({ ...options, logBytesMax: 120 }),
  );
  cluster
    .elect('n1', 1, [long(1)])
    .step('n1', { entries: [long(2), long(3)] })
    .sync('n1');
  expect(cluster.step('n1', { commit: 2 }).broken).toBeUndefined();
  expect(cluster.step('n1', { commit: 3 }).step('n1', {}).broken).toBe(
    'log-bounded: n1 has 150 bytes of its log in memory, committed entries 1 to 3, but the limit is 120',
  );
});

test('the log has no byte limit if snapshots are triggered by entry count only', () => {
  expect(logBytesMax({ threshold: 10, trailing: 10 })).toBe(Infinity);
  expect(logBytesMax(undefined)).toBe(Infinity);
});

test('a log view tracks its size across truncation, compaction and reset', () => {
  const view = new LogView();
  for (const one of logOf(1, 1, 1, 1)) view.put(one);
  expect(view.bytes).toBe(12);
  view.put(entry(3, 2, '12345'));
  expect([view.bytes, view.bytesUpTo(2), view.copy().bytes]).toEqual([11, 6, 11]);
  view.compact({ index: logIndex(2), term: term(1) });
  expect([view.bytes, view.bytesUpTo(2), view.bytesUpTo(3)]).toEqual([5, 0, 5]);
  view.reset(LOG_START, logOf(1), NO_CONFIGURATION);
  expect(view.bytes).toBe(3);
});
