import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lastLines, logSize } from './log-tail.ts';

function log(text: string): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-tail-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  writeFileSync(path.join(directory, 'n1.log'), text);
  return path.join(directory, 'n1.log');
}

test('a missing or empty log has no last lines', () => {
  expect(lastLines('/nowhere/n1.log')).toEqual([]);
  expect(lastLines(log(''))).toEqual([]);
});

test('the log tail keeps the message of an uncaught error and drops its stack frames', () => {
  const text = `node:internal:1\n  throw e;\n  ^\n\nError: no such port\n${'    at f (a.js:1:2)\n'.repeat(40)}\nNode.js v26\n`;
  expect(lastLines(log(text))).toEqual([
    'node:internal:1',
    '  throw e;',
    '  ^',
    'Error: no such port',
    'Node.js v26',
  ]);
});

test('the log tail strips colors and escapes other control characters', () => {
  const text = '\u001B[31mred\u001B[0m\r\n\u001B]0;title\u0007bell\u0007 \u202Eback\n';
  const lines = lastLines(log(text));
  expect(lines[0]).toBe('red');
  // oxlint-disable-next-line no-control-regex -- control characters are what it is about
  expect(lines.join('')).not.toMatch(/[\u0000-\u001F\u007F-\u009F\u202E]/);
});

test('the log tail is limited in the number and length of its lines', () => {
  const many = Array.from({ length: 100_000 }, (_, i) => `line ${i}`).join('\n');
  const lines = lastLines(log(many));
  expect(lines).toHaveLength(15);
  expect(lines.at(-1)).toBe('line 99999');
  const [long = ''] = lastLines(log(`${'x'.repeat(1_000_000)}: the cause`));
  expect(long.length).toBeLessThanOrEqual(301);
  expect(long).toMatch(/^x+…x+: the cause$/);
});

test('the log tail excludes the output of an earlier incarnation of the process', () => {
  const file = log('an old error\n');
  const begin = logSize(file);
  expect(lastLines(file, begin)).toEqual([]);
  writeFileSync(file, 'an old error\na new one\n');
  expect(lastLines(file, begin)).toEqual(['a new one']);
  expect(logSize('/nowhere/n1.log')).toBe(0);
});
