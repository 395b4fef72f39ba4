import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NightlyLog } from './log.ts';

test('a log line that cannot be written still counts for the current nightly run', () => {
  const log = new NightlyLog(path.join(tmpdir(), 'gong-no-such-folder/log.jsonl'));
  const mark = { type: 'begin', night: 'n1', suite: 's', shard: '1/1', at: '2026-12-21' } as const;
  expect(() => log.add(mark)).toThrow(expect.objectContaining({ code: 'GONG-E041' }));
  expect(log.marks).toEqual([mark]);
});

test('a torn log line is ignored, and the next entry starts on a new line', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-night-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'log.jsonl');
  const mark = { type: 'begin', night: 'n1', suite: 's', shard: '1/1', at: '2026-12-21' } as const;
  new NightlyLog(file).add(mark);
  appendFileSync(file, '{"type":"run","nig');
  const log = new NightlyLog(file);
  log.add({ ...mark, type: 'end' });
  expect(log.marks.map(({ type }) => type)).toEqual(['begin', 'end']);
  expect(new NightlyLog(file).marks).toEqual(log.marks);
  expect(readFileSync(file, 'utf8').split('\n')).toHaveLength(4);
});
