import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { createTempDirectory, formatProcessResult, startProcess } from './gong.ts';
import { listProcesses, waitUntil } from './processes.ts';

const MAIN = path.join(import.meta.dirname, 'main.ts');
const SUMMARY = path.join(import.meta.dirname, '../ci-summary.ts');
const id = `fixture-${process.pid}`;

test.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)(
  '%s stops all processes of the running scenarios and removes their directories',
  async (by, code) => {
    await using here = await createTempDirectory();
    const { child, ended } = startProcess([MAIN, 'membership'], { id, env: { TMPDIR: here.path } });
    const listStarted = () =>
      listProcesses((pid) => readFileSync(`/proc/${pid}/environ`).includes(here.path));
    const listDirectories = () => readdirSync(here.path).filter((name) => name.startsWith('gong'));
    // A signal to the runner alone does not reach the nodes, so the runner must stop them.
    await waitUntil('nodes', 180_000, () => {
      return listStarted().filter(({ command }) => command.includes('--data-dir')).length >= 3;
    });
    expect(listDirectories()).not.toEqual([]);
    child.kill(by);
    expect(await ended).toMatchObject({ code });
    expect(listStarted()).toEqual([]);
    expect(listDirectories()).toEqual([]);
  },
);

test.each([
  ['is skipped', '', 0, 'skipped'],
  ['fails if GONG_REQUIRE names it', 'python', 1, 'failed'],
])('a scenario that lacks a dependency %s', async (_, GONG_REQUIRE, exit, status) => {
  await using empty = await createTempDirectory();
  const report = path.join(empty.path, 'report.json');
  const args = ['own-cluster', '--short', '--record', report];
  const env = { PATH: empty.path, GONG_REQUIRE };
  const result = await startProcess([MAIN, ...args], { id, env, exit }).ended;
  expect(formatProcessResult(result)).toContain('Python is not installed');
  expect(JSON.parse(readFileSync(report, 'utf8'))).toMatchObject([
    { status, note: expect.stringContaining('Python is not installed') },
  ]);
});

test.each([
  [
    [5, 0],
    0,
    /passed at the second attempt\n +attempt 1 inconclusive: .*exit 5\n +attempt 2 passed/,
  ],
  [[75, 2, 0], 1, /inconclusive at the second attempt\n.*exit 75\n.*exit 2/],
  [[1, 0], 1, /default-runs failed: .*expected exit 0, got exit 1/],
])('if Gong exits with %j in turn, the runner exits with %i', async (codes, exit, summary) => {
  await using here = await createTempDirectory();
  const at = (name: string): string => path.join(here.path, name);
  writeFileSync(at('codes.json'), JSON.stringify(codes));
  writeFileSync(
    at('exit.cjs'),
    `if (process.argv.includes('--dry-run')) {
      const [code, ...rest] = require('./codes.json');
      require('node:fs').writeFileSync(require.resolve('./codes.json'), JSON.stringify(rest));
      process.exit(code);
    }`,
  );
  const env = { GONG_TARGETS: 'raft', NODE_OPTIONS: `--require "${at('exit.cjs')}"` };
  const args = [MAIN, 'default-runs', '--short', '--record', at('record.json')];
  expect((await startProcess(args, { id, env, exit }).ended).stdout).toMatch(summary);
  const { stdout } = await startProcess([SUMMARY, '0', at('record.json')], { id, exit: 0 }).ended;
  expect(stdout).toMatch(summary);
  expect(stdout).toContain(`${1 - exit} passed, ${exit} failed`);
});
