import { expect, test } from 'vitest';
import { planHunt } from '../../dev/testing/planned-trials.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { listPerformedTurns } from './performed-turns.ts';

test('a trial that fails before its first fault uses its turn, but tests no scenario', async () => {
  const { trials } = await planHunt({ target: 'raft' }, { trialsMax: 12 });
  const result = { finding: 'stale', why: undefined, record: undefined, workloads: [], seconds: 1 };
  const turns = trials.flatMap((trial) =>
    listPerformedTurns(trial, { ...result, exit: EXIT.violation }, { isSingleNode: false }),
  );
  expect(turns.map(({ key: [topic] }) => topic)).toContain('scenarios');
  expect(turns.filter(({ isTested }) => isTested)).toEqual([]);
});
