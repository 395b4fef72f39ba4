import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { formatForTerminal, wrapErrorText } from './terminal.ts';
import { createDiscardingStream } from '../../dev/testing/fake-terminal.ts';

const TEXT = [
  'operations  3 ok, 0 fail',
  'NOT LINEARIZABLE',
  `  model cas-register ${'· another word '.repeat(12)}`.trimEnd(),
  'PROVED NOTHING  enough-cas',
  `  ${'x'.repeat(100)}`,
  '',
].join('\n');

test('output to a pipe is neither wrapped nor coloured', () => {
  expect(formatForTerminal(TEXT, createDiscardingStream())).toBe(TEXT);
});

test('terminal output is wrapped without losing words, and the verdict is coloured', () => {
  const output = formatForTerminal(TEXT, createDiscardingStream({ columns: 80 }));
  expect(output).toContain('\u001B[31mNOT LINEARIZABLE');
  expect(output.split('\u001B[').length).toBeGreaterThan(3);
  const plain = stripVTControlCharacters(output);
  const lines = plain.split('\n');
  expect(lines.filter((line) => line.length > 80)).toEqual([`  ${'x'.repeat(100)}`]);
  expect(plain.split(/\s+/)).toEqual(TEXT.split(/\s+/));
  // A continuation line is indented.
  const from = lines.findIndex((line) => line.startsWith('  model'));
  expect(lines[from + 1]).toMatch(/^ {4}\S/);
});

test('a terminal without colour support gets no escape sequences', () => {
  expect(
    formatForTerminal(TEXT, createDiscardingStream({ columns: 80, colourDepth: 1 })),
  ).not.toContain('\u001B');
});

test('an error is wrapped between words and below its text, but only for a terminal', () => {
  const error = 'GONG-E033  n1 did not respond in time\n  why   the connection was refused\n';
  expect(wrapErrorText(error, createDiscardingStream())).toBe(error);
  expect(wrapErrorText(error, createDiscardingStream({ columns: 30 })).split('\n')).toEqual([
    'GONG-E033  n1 did not respond',
    '           in time',
    '  why   the connection was',
    '        refused',
    '',
  ]);
});
