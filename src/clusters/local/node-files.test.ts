import { linkSync, mkdirSync, readFileSync, symlinkSync, utimesSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { updatesAccessTimes } from './data-locator.ts';
import { createLocalFileControl } from './node-files.ts';

const N1 = nodeId('n1');

test('the files of a node exclude those behind a link', async () => {
  using project = new ScratchProject();
  for (const name of ['n1', 'other']) mkdirSync(path.join(project.root, name));
  project.write('n1/own', 'abc');
  const foreign = project.write('other/foreign', 'abc');
  symlinkSync(path.dirname(foreign), path.join(project.root, 'n1/directory'));
  symlinkSync(foreign, path.join(project.root, 'n1/file'));
  await using files = await createLocalFileControl(project.root).open(N1);
  expect(await files.list()).toEqual([{ path: 'own', bytes: 3 }]);
});

test('a file is unread until its next read, if the file system keeps access times', async () => {
  using project = new ScratchProject();
  mkdirSync(path.join(project.root, 'n1'));
  const file = project.write('n1/own', 'abc');
  utimesSync(file, 0, 1);
  const isUnread = await createLocalFileControl(project.root).watchReads?.(N1, 'own');
  expect(await isUnread?.()).toBe(updatesAccessTimes(project.root));
  readFileSync(file);
  expect(await isUnread?.()).toBe(false);
});

test('damage to a file with several hard links changes only that of the node', async () => {
  using project = new ScratchProject();
  mkdirSync(path.join(project.root, 'n1'));
  const backup = project.write('backup', 'abc');
  for (const name of ['flipped', 'cut']) linkSync(backup, path.join(project.root, 'n1', name));
  await using files = await createLocalFileControl(project.root).open(N1);
  await files.write('flipped', 1, Buffer.from('x'));
  await files.resize('cut', 1);
  expect(['backup', 'n1/flipped', 'n1/cut'].map((one) => project.read(one))).toEqual([
    'abc',
    'axc',
    'a',
  ]);
  expect(await files.list()).toHaveLength(2);
});
