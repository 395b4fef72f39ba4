import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { readCommit } from './commit.ts';

const SETTINGS = [
  'user.name=dev',
  'user.email=dev@example.invalid',
  'commit.gpgSign=false',
  'protocol.file.allow=always',
];

function openRepository(root: string) {
  const git = (...args: readonly string[]) =>
    execFileSync('git', [...SETTINGS.flatMap((one) => ['-c', one]), ...args], {
      cwd: root,
      stdio: 'pipe',
    });
  const write = (file: string, content: string | Uint8Array): void => {
    mkdirSync(path.dirname(path.join(root, file)), { recursive: true });
    writeFileSync(path.join(root, file), content);
  };
  const hash = async (from = '.', ...outputs: readonly string[]) => {
    const commit = await readCommit(path.join(root, from), {}, outputs);
    expect(commit?.hasChanges).toBe(commit?.changes !== undefined);
    return commit?.changes;
  };
  return { root, git, write, hash };
}

function createRepository({ root }: ScratchProject, name: string, files: readonly string[]) {
  const repository = openRepository(path.join(root, name));
  for (const file of files) repository.write(file, 'a\n\nb\n');
  repository.git('init');
  repository.git('add', '--all', '--force');
  repository.git('commit', '--message', 'first');
  return repository;
}

test('every change of a tracked file has its own hash, even outside UTF-8', async () => {
  using project = new ScratchProject();
  const { root, write, hash } = createRepository(project, 'one', ['store']);
  utimesSync(path.join(root, 'store'), 1, 1);
  write('untracked', '');
  const hashes = [await hash()];
  expect(hashes).toEqual([undefined]);
  for (const content of [
    Buffer.of(0xe4),
    Buffer.of(0xf6),
    Buffer.of(0, 1),
    Buffer.of(0, 2),
    'c\n',
    'c \n',
  ]) {
    write('store', content);
    hashes.push(await hash());
  }
  chmodSync(path.join(root, 'store'), 0o755);
  hashes.push(await hash());
  rmSync(path.join(root, 'store'));
  hashes.push(await hash());
  expect(new Set(hashes).size).toBe(hashes.length);
}, 60_000);

test('two clones with other settings have the same hash for the same changes', async () => {
  using project = new ScratchProject();
  const one = createRepository(project, 'one', ['größe', 'deep/binary']);
  one.git('clone', '.', '../other');
  const other = openRepository(path.join(project.root, 'other'));
  for (const setting of [
    'core.abbrev 20',
    'core.quotePath false',
    'core.compression 0',
    'diff.suppressBlankEmpty true',
    'diff.noprefix true',
  ])
    other.git('config', ...setting.split(' '));
  for (const { write } of [one, other]) {
    write('größe', 'a\n\nc\n');
    write('deep/binary', Buffer.alloc(500));
  }
  other.git('add', 'größe');
  expect([await other.hash('deep')]).toEqual([(await one.hash()) ?? 'a hash']);
}, 60_000);

test('results are no change of the code, even if git tracks them', async () => {
  using project = new ScratchProject();
  const files = ['kv/store', 'kv/results/nights/log.jsonl', 'kv/results/old'];
  const { root, write, hash } = createRepository(project, 'one', files);
  write('kv/results/nights/log.jsonl', 'longer');
  expect(await hash('kv', 'results')).toBeUndefined();
  expect(await hash('kv', '../../elsewhere')).toBeDefined();
  rmSync(path.join(root, 'kv/results'), { recursive: true });
  expect(await hash('kv', path.join(root, 'kv/results'))).toBeUndefined();
  write('kv/store', 'changed');
  expect(await hash('kv', 'results')).toBeDefined();
}, 60_000);

test('the changes in a submodule count, but its untracked files do not', async () => {
  using project = new ScratchProject();
  createRepository(project, 'engine', ['code']);
  const { git, write, hash } = createRepository(project, 'one', ['store']);
  git('submodule', 'add', path.join(project.root, 'engine'), 'engine');
  git('commit', '--message', 'second');
  write('engine/built', '');
  expect(await hash()).toBeUndefined();
  write('engine/code', 'x');
  const first = await hash();
  write('engine/code', 'y');
  expect(new Set([undefined, first, await hash()]).size).toBe(3);
}, 60_000);
