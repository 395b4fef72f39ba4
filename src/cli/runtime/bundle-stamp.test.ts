import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import tsconfig from '../../../tsconfig.json' with { type: 'json' };
import { isBundleCurrent, STAMP_FILE, stampSources } from './bundle-stamp.mjs';

function buildClone() {
  const root = mkdtempSync(path.join(tmpdir(), 'gong-stamp-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (name: string, text: string) => {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), text);
  };
  for (const folder of ['src/raft', 'checker', 'nemesis', 'workloads']) {
    write(`${folder}/a.ts`, 'one');
    utimesSync(path.join(root, folder, 'a.ts'), 1, 1);
  }
  write(STAMP_FILE, stampSources(root));
  return { root, write };
}

test('a bundle stays current after a change to a test or a page', () => {
  const { root, write } = buildClone();
  write('src/a.test.ts', '');
  write('docs/a.md', '');
  expect(isBundleCurrent(root)).toBe(true);
  expect(isBundleCurrent(`${root}/`)).toBe(true);
});

test('a bundle stays current at another path of the clone', () => {
  const { root } = buildClone();
  symlinkSync(root, path.join(root, 'elsewhere'));
  expect(isBundleCurrent(path.join(root, 'elsewhere'))).toBe(true);
});

test.each([
  ['an edit of equal size', 'src/raft/a.ts'],
  ['a new lock file', 'package-lock.json'],
  ['a commit', '.git/logs/HEAD'],
])('a bundle is outdated after %s', (_, file) => {
  const { root, write } = buildClone();
  write(file, 'two');
  expect(isBundleCurrent(root)).toBe(false);
});

test.each(['nemesis/a.ts', 'dist'])('a bundle is outdated without %s', (file) => {
  const { root } = buildClone();
  rmSync(path.join(root, file), { recursive: true });
  expect(isBundleCurrent(root)).toBe(false);
});

test.each(tsconfig.include.filter((name) => !name.endsWith('.ts')))(
  'a bundle is outdated after a new file in the source folder %s',
  (folder) => {
    const { root, write } = buildClone();
    write(`${folder}/new.ts`, '');
    expect(isBundleCurrent(root)).toBe(false);
  },
);
