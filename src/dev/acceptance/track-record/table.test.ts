import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { TRACK_RECORD_CASES } from './cases.ts';
import { buildRows, fillInRowsFromPage, replaceTable } from './table.ts';

const page = readFileSync(`${import.meta.dirname}/README.md`, 'utf8');

test('a track-record row marks an unexpected result and excludes the operations of that run', () => {
  const of = { name: 'store', target: 'store', promise: 'linearizable', flags: '' };
  const trials = [
    { of, seed: 1, seconds: 10.2, operations: 1_200, mismatch: undefined },
    { of, seed: 2, seconds: 14.7, operations: 900, mismatch: new Error('exit 1') },
  ];
  expect(buildRows([of], trials)[1]?.slice(2)).toEqual([
    'none',
    'nothing in 1,200 operations, 1 of 2: UNEXPECTED',
  ]);
});

test('a new track-record table replaces the old one and preserves the text around it', () => {
  const written = replaceTable(replaceTable(page, [['old'], ['1']]), [['new'], ['2']]);
  expect(written).toContain('| new |\n| --- |\n| 2 |');
  expect(written).not.toContain('| old |');
  expect(written.match(/^#.*/gm)).toEqual(page.match(/^#.*/gm));
});

test('updating some cases of the track record preserves the rows of the other cases', () => {
  const cases = ['a', 'b'].map((name) => ({ name, target: name, promise: '', flags: '' }));
  const before = replaceTable(page, [['name'], ['a', 'old'], ['b', 'old'], ['gone', 'old']]);
  const rows = fillInRowsFromPage(before, cases, [['name'], ['b', 'new']]);
  expect(rows.map(String)).toEqual(['name', 'a,old', 'b,new']);
});

test('the page lists the guarantee and the faults of every track-record case', () => {
  const listed = fillInRowsFromPage(page, TRACK_RECORD_CASES, []);
  const [, ...expected] = buildRows(TRACK_RECORD_CASES, []);
  expect(listed.map((row) => row.slice(0, 3))).toEqual(expected.map((row) => row.slice(0, 3)));
});
