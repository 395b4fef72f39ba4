import { expect, test } from 'vitest';
import { makeInvariantChecker } from './invariants.ts';
import { logBytesMax } from './log-bounded.ts';
import { LogMirror } from './log-view.ts';
import { commandEntry, logFromTerms, ScriptedCluster } from './testing/scripted-cluster.ts';
import { LOG_START } from '../../raft/core/log.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { logIndex, toTerm } from '../../raft/core/types.ts';

const long = (index: number): ReturnType<typeof commandEntry> =>
  commandEntry(index, 1, 'x'.repeat(50));

test('committed entries beyond the in-memory limit violate log-bounded (§7)', () => {
  const cluster = new ScriptedCluster(1, (options) =>
    makeInvariantChecker({ ...options, logBytesMax: 120 }),
  );
  cluster
    .electLeader('n1', 1, [long(1)])
    .emitScriptedStep('n1', { entries: [long(2), long(3)] })
    .syncWal('n1');
  expect(cluster.emitScriptedStep('n1', { commit: 2 }).firstViolation).toBeUndefined();
  expect(
    cluster.emitScriptedStep('n1', { commit: 3 }).emitScriptedStep('n1', {}).firstViolation,
  ).toBe(
    'log-bounded: n1 has 150 bytes of its log in memory, committed entries 1 to 3, but the limit is 120',
  );
});

test('the log has no byte limit if snapshots are triggered by entry count only', () => {
  expect(logBytesMax({ threshold: 10, trailing: 10 })).toBe(Infinity);
  expect(logBytesMax(undefined)).toBe(Infinity);
});

test('a log view tracks its size across truncation, compaction and reset', () => {
  const view = new LogMirror();
  for (const one of logFromTerms(1, 1, 1, 1)) view.truncateAndAppendEntry(one);
  expect(view.entryBytes).toBe(12);
  view.truncateAndAppendEntry(commandEntry(3, 2, '12345'));
  expect([view.entryBytes, view.bytesUpTo(2), view.copy().entryBytes]).toEqual([11, 6, 11]);
  view.compactUpTo({ index: logIndex(2), term: toTerm(1) });
  expect([view.entryBytes, view.bytesUpTo(2), view.bytesUpTo(3)]).toEqual([5, 0, 5]);
  view.reset(LOG_START, logFromTerms(1), NO_CONFIGURATION);
  expect(view.entryBytes).toBe(3);
});
