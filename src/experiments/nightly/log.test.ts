import {
  appendFileSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { NightlyLog, readLogLines } from './log.ts';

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

const COMMON = { night: 'n1', at: '2026-12-21T01:00:00Z' };
const MARK = { ...COMMON, suite: 's', shard: '1/1' };
const RESULT = { seed: '1', purpose: 'search', seconds: 2, exit: 0, version: 'v' };
const RUN = { ...COMMON, ...RESULT, type: 'run', cell: 'c' };
const REPLAY = { ...COMMON, type: 'replay', finding: 'f', cell: 'c', combination: 'd' };
const withRate = (runs: number, failed: number) => ({
  ...REPLAY,
  content: { options: {}, reproduction: { runs, failed } },
});

test.each([
  ['shards', { type: 'merged', night: 'n1', shards: 2 }],
  ['at', { ...MARK, type: 'begin', at: 'tonight' }],
  ['night', { ...MARK, type: 'begin', night: '../elsewhere' }],
  ['suite', { ...MARK, type: 'end', suite: null }],
  ['cell', { ...RUN, cell: undefined }],
  ['excused.0', { ...RUN, excused: [null] }],
  ['hunt.trials', { ...RUN, hunt: {} }],
  ['content.reproduction', withRate(2, 3)],
  ['content.reproduction.runs', withRate(4e13, 3)],
])('a line with a malformed %s is refused with its number', (field, line) => {
  using project = new ScratchProject();
  const file = project.writeJson('log.jsonl', RUN);
  writeFileSync(file, `${JSON.stringify(RUN)}\n\n${JSON.stringify(line)}\n`);
  const refusal = expect.objectContaining({
    code: 'GONG-E368',
    message: expect.stringContaining('log.jsonl:3:'),
    why: expect.stringContaining(`${field}: `),
  });
  expect(() => new NightlyLog(file)).toThrow(refusal);
  expect(() => readLogLines(file)).toThrow(refusal);
  expect(() => new NightlyLog(`${file}.merged`).importLogs([file])).toThrow(refusal);
});

test('a log may have the types and the fields of a later version', () => {
  using project = new ScratchProject();
  const file = project.writeJson('log.jsonl', RUN);
  const later = { ...RUN, purpose: 'soak', weather: {} };
  writeFileSync(file, `{"type":"pause"}\n${JSON.stringify(later)}\n`);
  expect(readLogLines(file)).toEqual([later]);
});

test('every line that a released version has written is read', () => {
  const released = path.join(import.meta.dirname, '../../dev/acceptance/testdata/released');
  const files = globSync(`${released}/**/nights/log.jsonl`);
  expect(files).not.toEqual([]);
  for (const file of files)
    expect(readLogLines(file)).toHaveLength(readFileSync(file, 'utf8').trim().split('\n').length);
});
