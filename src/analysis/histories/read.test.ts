import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pair, Table, writeJsonlLine, type HistoryEvent } from '../../../checker/index.ts';
import { readHistory } from './read.ts';

let path = '';
beforeAll(async () => {
  path = await mkdtemp(join(tmpdir(), 'gong-read-'));
});
afterAll(async () => {
  await rm(path, { recursive: true });
});

/** Reads and writes by twenty processes, enough to fill more than three chunks. */
const EVENTS: readonly HistoryEvent[] = Array.from({ length: 60_000 }, (_, index) => ({
  index,
  time: 1000 * index,
  type: index % 2 === 0 ? 'invoke' : 'ok',
  process: (index >>> 1) % 20,
  f: index % 4 < 2 ? 'write' : 'read',
  key: `k${index >>> 1}`,
  value: 'x'.repeat(30 + (index % 50)),
  node: 'n1',
}));

async function writeHistoryFile(name: string, text: string): Promise<string> {
  const file = join(path, name);
  await writeFile(file, text);
  return file;
}

function writeLargeHistory(): Promise<string> {
  return writeHistoryFile('large.jsonl', EVENTS.map(writeJsonlLine).join(''));
}

test('a history of many chunks is read completely, without blocking the event loop', async () => {
  const file = await writeLargeHistory();
  let turns = 0;
  let isRead = false;
  const turn = (): void => {
    turns++;
    if (!isRead) setImmediate(turn);
  };
  setImmediate(turn);
  const history = await readHistory(file);
  isRead = true;
  expect(turns).toBeGreaterThanOrEqual(3);
  const paired = pair(EVENTS);
  const { operations = [], ...rest } = paired.ok ? paired.history : {};
  expect(history).toMatchObject({ ...rest, isTorn: false, isWhole: true });
  expect(new Table(history.columns).operations()).toEqual(operations);
  expect(history.columns.invoke.buffer).toBeInstanceOf(SharedArrayBuffer);
});

test('an abort signal stops reading between chunks and marks the history as incomplete', async () => {
  const file = await writeLargeHistory();
  const sizes: number[] = [];
  for (const chunks of [0, 1, 2]) {
    let polls = 0;
    const signal = {
      get aborted() {
        return polls++ >= chunks;
      },
    };
    const history = await readHistory(file, { signal: signal as AbortSignal });
    expect(history).toMatchObject({ isWhole: false, isTorn: false });
    sizes.push(history.columns.size);
  }
  expect(sizes[0]).toBe(0);
  expect(sizes[1]).toBeGreaterThan(5000);
  expect(sizes[2]).toBeGreaterThan(sizes[1] as number);
  expect(sizes[2]).toBeLessThan(EVENTS.length / 2);
});

test('a history that ends in a torn line is read up to that line', async () => {
  const lines = EVENTS.slice(0, 3).map(writeJsonlLine);
  const whole = await readHistory(await writeHistoryFile('torn.jsonl', `${lines.join('')}{"ind`));
  expect(whole).toMatchObject({ events: 3, isTorn: true, isWhole: true });
});

test('the error for an unreadable or malformed history has the file, line and reason', async () => {
  const text = EVENTS.map(writeJsonlLine);
  await expect(readHistory(join(path, 'absent.jsonl'))).rejects.toMatchObject({
    code: 'GONG-E101',
  });
  await expect(readHistory(path)).rejects.toMatchObject({ code: 'GONG-E273' });
  text[50_000] = '{"index":50000}\n';
  await expect(
    readHistory(await writeHistoryFile('line.jsonl', text.join(''))),
  ).rejects.toMatchObject({
    code: 'GONG-E102',
    message: expect.stringContaining('line.jsonl:50001: '),
  });
  text[40_000] = text[40_001] as string;
  await expect(
    readHistory(await writeHistoryFile('pair.jsonl', text.join(''))),
  ).rejects.toMatchObject({
    code: 'GONG-E103',
    message: expect.stringContaining('pair.jsonl:40001: '),
  });
});
