import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NightlyLog } from './log.ts';
import { parseRetention, removeOldResults } from './remove-old.ts';

test('--keep deletes only old results of the same suite', async () => {
  const resultsDir = mkdtempSync(path.join(tmpdir(), 'gong-keep-'));
  onTestFinished(() => rmSync(resultsDir, { recursive: true }));
  const log = new NightlyLog(path.join(resultsDir, 'log.jsonl'));
  const made = (suite: string, day: string): string => {
    const [night, at] = [`202612${day}T000000Z-${suite}`, `2026-12-${day}T00:00:00Z`];
    const directory = path.join(resultsDir, suite, `202612${day}T000100Z-1`);
    for (const place of [directory, path.join(resultsDir, 'nights', night)]) {
      mkdirSync(place, { recursive: true });
    }
    log.add({ type: 'begin', night, suite, shard: '1/1', at });
    const run = { type: 'run', cell: 'c', seed: '1', purpose: 'search', version: 'v' } as const;
    log.add({ ...run, night, at, seconds: 1, exit: 0, directory });
    return directory;
  };
  const [old, other, young] = [made('a', '01'), made('b', '01'), made('a', '20')];
  const before = new Date(Date.parse('2026-12-21') - parseRetention('10d'));
  await removeOldResults(log, { resultsDir, suite: 'a', before });
  expect([old, other, young].map((directory) => existsSync(directory))).toEqual([
    false,
    true,
    true,
  ]);
  expect(existsSync(path.join(resultsDir, 'nights', '20261201T000000Z-a'))).toBe(false);
});

test.each(['', '.', '..', '../..', 'latest'])(
  'a corrupt log that names the directory "%s" deletes nothing',
  async (name) => {
    const place = mkdtempSync(path.join(tmpdir(), 'gong-keep-'));
    onTestFinished(() => rmSync(place, { recursive: true }));
    const resultsDir = path.join(place, 'results');
    const kept = ['a/latest', 'nights/latest'].map((folder) => path.join(resultsDir, folder));
    for (const folder of kept) mkdirSync(folder, { recursive: true });
    const log = new NightlyLog(path.join(place, 'log.jsonl'));
    const at = '2026-12-01T00:00:00Z';
    log.add({ type: 'begin', night: name, suite: 'a', shard: '1/1', at });
    const run = { type: 'run', cell: 'c', seed: '1', purpose: 'search', version: 'v' } as const;
    log.add({ ...run, night: name, at, seconds: 1, exit: 0, directory: name });
    await removeOldResults(log, { resultsDir, suite: 'a', before: new Date('2026-12-21') });
    expect(kept.every((folder) => existsSync(folder))).toBe(true);
  },
);

test.each(['30', '0d', 'soon', '30h'])('--keep %s is rejected', (text) => {
  expect(() => parseRetention(text)).toThrow(expect.objectContaining({ code: 'GONG-E062' }));
});
