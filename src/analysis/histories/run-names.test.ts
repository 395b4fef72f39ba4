import { expect, test } from 'vitest';
import { findHistoriesByName } from './run-names.ts';

test('the history file of a run is found regardless of letter case', () => {
  const files = [
    'a/history.EDN.GZ',
    'a/history.TXT',
    'a/ops.CSV',
    'b/history.JSONL',
    'b/history.jsonl',
  ];
  expect(findHistoriesByName(files)).toEqual({
    runs: ['a/history.EDN.GZ', 'b/history.jsonl'],
    standalone: [],
  });
});
