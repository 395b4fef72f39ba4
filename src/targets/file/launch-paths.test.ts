import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LaunchSpec } from '../../contracts/target.ts';
import { resolveLaunchPaths } from './launch-paths.ts';

let root: string;
beforeAll(() => {
  root = realpathSync(mkdtempSync(path.join(tmpdir(), 'gong-paths-')));
  for (const file of ['here/both.js', 'here/mine.js', 'folder/both.js', 'folder/theirs.js']) {
    mkdirSync(path.join(root, path.dirname(file)), { recursive: true });
    writeFileSync(path.join(root, file), '');
  }
  mkdirSync(path.join(root, 'folder/data'));
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

const find = (spec: Partial<LaunchSpec>) =>
  resolveLaunchPaths(
    { command: 'node', args: [], env: {}, ...spec },
    { workingDir: path.join(root, 'here'), folder: path.join(root, 'folder') },
  );

test('path arguments are resolved in the working directory first, then next to the target file', () => {
  const { spec, missing } = find({ args: ['./both.js', 'mine.js', './theirs.js', 'theirs.js'] });
  const theirs = path.join(root, 'folder/theirs.js');
  expect(spec.args).toEqual(['./both.js', 'mine.js', theirs, theirs]);
  expect(missing).toEqual([]);
});

test('launch arguments that are not paths stay unchanged', () => {
  const args = [
    'data',
    '--file=theirs.js',
    '-v',
    '',
    '127.0.0.1:80',
    '{"a":1.5}',
    'x.'.repeat(9999),
  ];
  expect(find({ args })).toMatchObject({ spec: { command: 'node', args }, missing: [] });
});

test('a missing path argument is passed on unchanged, with a note that names both directories', () => {
  const { spec, missing } = find({ args: ['./new.db'] });
  expect(spec.args).toEqual(['./new.db']);
  expect(missing).toEqual([`./new.db exists neither in ${root}/here nor in ${root}/folder`]);
});

test('the command and cwd are resolved like path arguments', () => {
  const { spec } = find({ command: './theirs.js', cwd: 'data', args: ['./mine.js'] });
  expect(spec).toMatchObject({
    command: path.join(root, 'folder/theirs.js'),
    cwd: path.join(root, 'folder/data'),
    args: [path.join(root, 'here/mine.js')],
  });
});

test.each([{ command: './nobody' }, { cwd: 'nowhere' }])(
  'a launch with the missing path %j fails with an error that names both directories',
  (spec) => {
    expect(() => find(spec)).toThrow(
      expect.objectContaining({
        code: 'GONG-E035',
        why: expect.stringContaining(`neither in ${root}/here nor in ${root}/folder`),
      }),
    );
  },
);

test("a node may work below its future data directory, and then gets none of the user's data", () => {
  const dataDir = path.join(root, 'n1');
  writeFileSync(path.join(root, 'here/nodes.conf'), '');
  const folders = { workingDir: path.join(root, 'here'), folder: path.join(root, 'folder') };
  const resolve = (cwd: string) =>
    resolveLaunchPaths(
      { command: 'node', args: ['./theirs.js', './data', 'nodes.conf'], env: {}, cwd },
      folders,
      dataDir,
    );
  expect(resolve(path.join(dataDir, 'db')).spec.args).toEqual([
    path.join(root, 'folder/theirs.js'),
    './data',
    'nodes.conf',
  ]);
  expect(() => resolve(`${dataDir}0`)).toThrow('does not exist');
});
