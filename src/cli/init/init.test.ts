import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { createRepository, git } from '../../dev/testing/scratch-repository.ts';

const ENTRY_POINT = path.resolve(import.meta.dirname, '../gong.mjs');

/**
 * Runs `gong init` in an empty directory against a server that returns the given version document.
 */
async function initAgainstServer(version: object, flags: readonly string[] = []) {
  const requests: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    requests.push(request.url);
    response.end(JSON.stringify(version));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-init-'));
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = [ENTRY_POINT, 'init', '--address', address, '--yes', '--no-check', ...flags];
  await promisify(execFile)(process.execPath, args, { cwd: folder });
  const config = readFileSync(path.join(folder, 'gong.config.ts'), 'utf8');
  return { address, requests, config, files: readdirSync(folder).toSorted() };
}

const ETCD_VERSION = { etcdserver: '3.5.16', etcdcluster: '3.5.0' };

test('for etcd, gong init writes a suite with the built-in target and no target file', async () => {
  const { address, config, files } = await initAgainstServer(ETCD_VERSION);
  expect(files).toEqual(['.gitignore', 'gong.config.ts']);
  expect(config).toContain(
    `targets: [{ target: 'etcd', name: 'etcd', options: { endpoints: '${address}' } }]`,
  );
});

test('for a store other than etcd, gong init writes a target file', async () => {
  const { config, files } = await initAgainstServer({ version: '1.0' });
  expect(files).toEqual(['.gitignore', 'gong-target.ts', 'gong.config.ts']);
  expect(config).toContain("target: './gong-target.ts'");
});

test('gong init does not probe for etcd when --read is given', async () => {
  const { requests, files } = await initAgainstServer(ETCD_VERSION, ['--read', 'GET /kv/{key}']);
  expect(files).toContain('gong-target.ts');
  expect(requests).toEqual([]);
});

const JSON_CONFIG = { suites: { nightly: { nemeses: ['kill'], simulated: false } } };

test('an existing gong.config.json is kept, and no gong.config.ts hides it', () => {
  using project = new ScratchProject();
  project.writeJson('gong.config.json', JSON_CONFIG);
  const { stdout } = project.runGong('init', '--yes', '--no-check');
  expect(readdirSync(project.root).toSorted()).toEqual([
    '.gitignore',
    'gong-target.ts',
    'gong.config.json',
  ]);
  expect(stdout).toMatch(/kept gong\.config\.json.*\nwarning: no suite was added/);
});

test('a command that finds two configuration files names the one that it uses', () => {
  using project = new ScratchProject();
  project.runGong('init', '--yes', '--no-check');
  project.writeJson('gong.config.json', JSON_CONFIG);
  expect(project.runGong('nightly', '--dry-run').stderr).toContain(
    'using gong.config.ts and ignoring gong.config.json',
  );
});

test('in a Go project, the workflow builds the store, and gong init names the missing npm files', () => {
  using project = new ScratchProject();
  project.write('go.mod', 'module store\n');
  const flags = ['--start', './store --port {port}', '--ci', 'github', '--yes', '--no-check'];
  const { stdout } = project.runGong('init', ...flags);
  expect(stdout).toMatch(/needs package.json and package-lock.json. Run npm init -y/);
  expect(project.read('.github/workflows/gong.yml')).toContain('- run: go build -o ./store .\n');
});

function initIn(cwd: string, ...flags: readonly string[]): string {
  const args = [ENTRY_POINT, 'init', '--start', 'node store.js {port}', '--yes', '--no-check'];
  return execFileSync(process.execPath, [...args, ...flags], { cwd, encoding: 'utf8' });
}

test.each([
  ['github', '.github/workflows/gong-services-kv.yml'],
  ['gitlab', '.gitlab/gong-services-kv.yml'],
])('in a subfolder, the workflow of %s is written at the root of the repository', (ci, file) => {
  using project = new ScratchProject();
  createRepository(project.root, [{ 'services/kv/store.js': '', 'package-lock.json': '{}' }]);
  const stdout = initIn(path.join(project.root, 'services/kv'), '--ci', ci);
  expect(git(project.root, 'ls-files', '--others', '*.yml')).toBe(file);
  expect(stdout).toContain(`wrote ../../${file}`);
  expect(stdout).toContain('but ../../package-lock.json lacks it');
  expect(project.read(file)).toContain('(cd ../.. && npm ci)');
});

test('gong init keeps the results out of git, and hides no source folder of that name', () => {
  using project = new ScratchProject();
  createRepository(project.root, [{ '.gitignore': 'build' }]);
  for (let i = 0; i < 2; i++) initIn(project.root);
  expect(project.read('.gitignore')).toBe('build\n/results/\n');
  const files = ['results/run/1/history.jsonl', 'src/results/index.ts'];
  expect(git(project.root, 'check-ignore', ...files)).toBe(files[0]);
});

test('gong init writes no .gitignore if a folder above ignores the results', () => {
  using project = new ScratchProject();
  createRepository(project.root, [{ '.gitignore': 'results/\n', 'kv/store.js': '' }]);
  initIn(path.join(project.root, 'kv'));
  expect(readdirSync(path.join(project.root, 'kv'))).not.toContain('.gitignore');
});
