import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test, vi } from 'vitest';
import type { PlantedStoreBugs } from '../targets/testing/small-store.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

// The long runs mostly wait, so they run concurrently and share one cleanup.
const cleanup = new AsyncDisposableStack();
afterAll(() => cleanup.disposeAsync());

const ROOT = path.resolve(import.meta.dirname, '../..');
const ENTRY_POINT = path.join(ROOT, 'src/cli/gong.mjs');
const STORE = path.join(ROOT, 'src/targets/testing/small-store-main.ts');
const EXAMPLE = readFileSync(path.join(ROOT, 'src/targets/testdata/my-target.ts'), 'utf8');

/**
 * Creates a project whose target file launches a store, and returns a function that runs `gong`
 * there.
 *
 * @param prelude - shell commands that run in the data directory before each start
 */
function createProject(planted: PlantedStoreBugs, prelude = ':') {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-crashed-'));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const shell = JSON.stringify(`${prelude}; exec "$0" "$@"`);
  const command = `['-c', ${shell}, process.execPath, ${JSON.stringify(STORE)}, String(clientPort), ${JSON.stringify(JSON.stringify(planted))}]`;
  const launch = `launch: ({ clientPort, dataDir }) => ({ command: 'sh', cwd: dataDir, args: ${command} }),`;
  const source = EXAMPLE.replace('  functions:', `  ${launch}\n  functions:`);
  writeFileSync(path.join(directory, 'my-target.ts'), source);
  const gong = (commandLine: string) =>
    new Promise<{ readonly status: unknown; readonly stdout: string }>((resolve) => {
      const args = [ENTRY_POINT, ...commandLine.split(' ')];
      execFile(process.execPath, args, { cwd: directory }, (error, stdout) => {
        resolve({ status: error?.code ?? 0, stdout });
      });
    });
  return {
    gong,
    directory,
    read: (name: string) => readFileSync(path.join(directory, name), 'utf8'),
  };
}

const RUN = 'run --target ./my-target.ts --nodes 1 --duration 3s';
/** On a busy machine, three seconds are too short for the operations that precede a crash. */
const RUN_UNTIL_CRASH = RUN.replace('3s', '15s');

test.concurrent('a node crash gives exit code 6 and appears in every report of the run', async () => {
  const { gong, read } = createProject({ dieAfter: 50, serviceMs: 5 });
  const run = await gong(RUN_UNTIL_CRASH);
  expect(run.status).toBe(6);
  expect(run.stdout).toMatch(/^LINEARIZABLE$/m);
  const crashPattern = /^NODE CRASHED {2}node n1 .*: exit 1\n.*logs\/n1\.log:\n {4}http:\/\/127/m;
  expect(run.stdout).toMatch(crashPattern);
  const crash = { node: 'n1', code: 1, signal: null, finding: 'node-crashed' };
  expect(JSON.parse(read('results/latest/verdict.json'))).toMatchObject({
    valid: true,
    nodeCrashes: [crash],
  });
  expect(read('results/latest/junit.xml')).toContain('type="node-crashed"');
  expect(read('results/latest/summary.md')).toMatch(/^# .*exit 6, node crashed/);
  expect((await gong('ls')).stdout).toContain('6 node crashed');
  const report = await gong('report results/latest');
  expect([report.status, report.stdout]).toEqual([0, expect.stringMatching(crashPattern)]);
  const json = JSON.parse((await gong('report results/latest --json')).stdout);
  expect(json).toMatchObject({ exit: 6, meaning: 'node crashed', unexpectedExits: [crash] });
});

test.concurrent('a violation takes precedence over a node crash, and both are reported', async () => {
  const { gong } = createProject({ dieAfter: 200, loseEvery: 2 });
  const run = await gong(`${RUN_UNTIL_CRASH} --json`);
  expect(run.status).toBe(1);
  expect(JSON.parse(run.stdout)).toMatchObject({
    exit: 1,
    verdict: { valid: false, nodeCrashes: [{ node: 'n1' }] },
    unexpectedExits: [{ finding: 'node-crashed' }],
  });
});

test.concurrent('only a failed run keeps the data of its nodes, and it names a failed restart', async () => {
  const prelude = 'if [ -e log ]; then echo bad record; exit 1; fi; echo the evidence >log';
  const { gong, directory } = createProject({ serviceMs: 5 }, prelude);
  const data = path.join(directory, 'results/latest/data');
  await gong(RUN);
  expect(existsSync(data)).toBe(false);
  const run = await gong(`${RUN.replace('3s', '10s')} --nemesis kill --stop-on-violation`);
  expect(run.status).toBe(6);
  expect(run.stdout).toMatch(/node n1 failed to restart .*\n.*\n +bad record/);
  expect(String(gunzipSync(readFileSync(`${data}/n1.tar.gz`)))).toContain('the evidence');
});
