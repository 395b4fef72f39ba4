import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { CheckProgressReporter } from './progress.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { createDiscardingStream, FakeTerminal } from '../../dev/testing/fake-terminal.ts';

test('a long check reports the bytes read, the keys decided and the remaining time', () => {
  let now = 0;
  const stream = createDiscardingStream();
  const output: string[] = [];
  stream.write = (text) => output.push(String(text)) > 0;
  using progress = new CheckProgressReporter('history.jsonl', { stream, now: () => now });
  const mebibytes = (count: number): number => count * 1024 * 1024;
  progress.reportBytesRead(mebibytes(1), mebibytes(100));
  now = 12 * SECOND;
  progress.reportBytesRead(mebibytes(25), mebibytes(100));
  now = 13 * SECOND;
  progress.reportBytesRead(mebibytes(50), mebibytes(100));
  now = 30 * SECOND;
  progress.reportKeysDecided({ keysDecided: 1, keysTotal: 4, keysInvalid: 0 });
  now = 50 * SECOND;
  progress.reportKeysDecided({ keysDecided: 2, keysTotal: 4, keysInvalid: 1 });
  expect(output).toEqual([
    'history.jsonl: 25 MiB of 100 MiB read, about 36.0 s left\n',
    'history.jsonl: 1 of 4 keys decided\n',
    'history.jsonl: 2 of 4 keys decided, 1 not linearizable, about 20.0 s left\n',
  ]);
});

test('a short check prints no progress, and the progress line is erased at the end', () => {
  let now = 0;
  const stream = createDiscardingStream({ columns: 80 });
  const output: string[] = [];
  stream.write = (text) => output.push(String(text)) > 0;
  {
    using progress = new CheckProgressReporter('-', { stream, now: () => now });
    now = SECOND;
    progress.reportBytesRead(5, undefined);
    expect(output).toEqual([]);
    now = 3 * SECOND;
    progress.reportBytesRead(5, undefined);
    expect(output).toEqual(['-\n  5 B read\n']);
  }
  expect(output.at(-1)).toContain('\u001B[J');
});

test('on a terminal, a progress bar shows the bytes read and then the keys decided', () => {
  let now = 0;
  const terminal = new FakeTerminal(80);
  const stream = createDiscardingStream({ columns: 80 });
  stream.write = (text) => terminal.write(String(text));
  using progress = new CheckProgressReporter('big.jsonl', { stream, now: () => now });
  now = 10 * SECOND;
  progress.reportBytesRead(512, 1024);
  expect(terminal.screenText).toBe(
    `big.jsonl\n  ${progressBar(0.5, 24)}  512 B of 1 KiB read, about 10.0 s left`,
  );
  now = 20 * SECOND;
  progress.reportKeysDecided({ keysDecided: 3, keysTotal: 4, keysInvalid: 0 });
  expect(terminal.screenText).toBe(`big.jsonl\n  ${progressBar(0.75, 24)}  3 of 4 keys decided`);
});

test('a violation appears as soon as it is established, before its key is decided', () => {
  let now = 0;
  const stream = createDiscardingStream();
  const output: string[] = [];
  stream.write = (text) => output.push(String(text)) > 0;
  using progress = new CheckProgressReporter('history.jsonl', { stream, now: () => now });
  now = 3 * SECOND;
  progress.reportKeysDecided({ keysDecided: 0, keysTotal: 1, keysInvalid: 0 });
  progress.reportKeysDecided({ keysDecided: 0, keysTotal: 1, keysInvalid: 1 });
  expect(output.at(-1)).toBe('history.jsonl: 0 of 1 keys decided, 1 not linearizable\n');
});
