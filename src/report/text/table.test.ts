import { expect, test } from 'vitest';
import { formatTable } from './table.ts';

test('formatTable pads each column to its widest cell, and leaves no trailing spaces', () => {
  const rows = [['node', 'reads', 'note'], ['n1', '7', ''], ['n10']];
  expect(formatTable(rows)).toEqual(['node  reads  note', 'n1    7', 'n10']);
  expect(formatTable(rows, { alignRight: (column) => column === 1 })[1]).toBe('n1        7');
});
