import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { createTempDirectory } from '../../dev/acceptance/gong.ts';
import { FINAL_READS_EVENT_NAME } from '../../results/eventual.ts';
import { readHistory } from '../histories/read.ts';
import { judgeListings } from './check.ts';

type Event = Readonly<Record<string, Json>>;

const event = (type: string, process: number, f: string, value: Json, node = 'n1'): Event => ({
  type,
  process,
  f,
  key: 'k',
  value,
  node,
});
const startUpload = (name: number) => event('invoke', 100 + name, 'upload', name);
const endUpload = (name: number, type = 'ok') => event(type, 100 + name, 'upload', name);
const upload = (name: number, type = 'ok') => [startUpload(name), endUpload(name, type)];
const startList = event('invoke', 0, 'list', null);
const endList = (...names: Json[]) => event('ok', 0, 'list', names);
const list = (...names: Json[]) => [startList, endList(...names)];
const onSecondNode = (events: Event[]) => events.map((one) => ({ ...one, process: 1, node: 'n2' }));
const FINAL: Event = { type: 'info', process: 'nemesis', f: FINAL_READS_EVENT_NAME, value: null };

async function judge(...events: (Event | Event[])[]) {
  await using directory = await createTempDirectory();
  const file = path.join(directory.path, 'history.jsonl');
  const lines = events.flat().map((one, index) => JSON.stringify({ index, time: index, ...one }));
  writeFileSync(file, `${lines.join('\n')}\n`);
  return judgeListings(await readHistory(file, {}));
}

test.each<[string, (Event | Event[])[]]>([
  // No single moment has object 2 without object 1.
  ['is no snapshot', [upload(0), startList, upload(1), upload(2), endList(0, 2)]],
  ['has an upload that it overlaps', [upload(0), startList, startUpload(1), endList(0, 1)]],
  [
    'lacks an upload that it overlaps',
    [upload(0), startUpload(1), startList, endUpload(1), endList(0)],
  ],
  ['has or lacks an unknown upload', [upload(0), upload(1, 'info'), list(0, 1), FINAL, list(0)]],
  ['has failed', [upload(0), list(0), startList, event('info', 0, 'list', null)]],
])('a listing that %s is correct', async (_, events) => {
  const { anomalies, undecided } = await judge(...events);
  expect({ anomalies, undecided }).toEqual({ anomalies: [], undecided: undefined });
});

test.each<[string, string, (Event | Event[])[]]>([
  ['stale-listing', 'stale-read', [upload(0), list(), list(0)]],
  ['stale-listing', 'stale-read', [upload(0), FINAL, list(), list(0)]],
  ['unlisted-object', 'stale-or-lost', [upload(0), list(0), list()]],
  ['lost-object', 'lost-write', [upload(0), list(0), FINAL, list()]],
  ['lost-object', 'lost-write', [upload(0), FINAL, list(), onSecondNode(list(0))]],
  ['unwritten-object', 'value-never-written', [upload(0), list(0, 'other/0')]],
  ['unwritten-object', 'value-never-written', [list(0), upload(0), list(0)]],
  ['failed-upload', 'failed-write-visible', [upload(0, 'fail'), list(0)]],
  ['repeated-object', 'duplicate', [upload(0), list(0, 0)]],
])('a history shows %s, of the kind %s (%#)', async (name, kind, events) => {
  expect((await judge(...events)).anomalies).toMatchObject([{ name, kind, key: 'k', count: 1 }]);
});

test('a history is undecided if no listing had to contain an object', async () => {
  const { undecided } = await judge(list(), startList, upload(0), endList(0));
  expect(undecided).toBe('no listing began after an acknowledged upload');
});

test('a history of other operations is refused', async () => {
  const write = ['invoke', 'ok'].map((type) => event(type, 0, 'write', 1));
  await expect(judge(write)).rejects.toMatchObject({ code: 'GONG-E392' });
});
