import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findShards, isSweepDirectory } from './find-shards.ts';

test('the search finds each shard within six levels once, and no archived or hidden one', () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'gong-shards-'));
  const shards = ['a/b/c/results/sweep/one', 'b/two'];
  for (const name of [
    ...shards,
    'b/two/runs/1',
    'b/sweep-earlier/old',
    '.cache/x',
    '1/2/3/4/5/6/7',
  ]) {
    mkdirSync(join(root.path, name), { recursive: true });
    writeFileSync(join(root.path, name, 'sweep.json'), '{}');
  }
  symlinkSync('b/two', join(root.path, 'latest'));
  symlinkSync('.', join(root.path, 'loop'));
  expect(findShards(root.path, isSweepDirectory)).toEqual(
    shards.map((name) => join(root.path, name)),
  );
});
