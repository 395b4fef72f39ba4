import { expect, onTestFinished, test } from 'vitest';
import { GONG_PROGRAM, startProcess } from '../dev/acceptance/gong.ts';
import { waitUntil } from '../dev/acceptance/processes.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../dev/testing/scratch-project.ts';
import { startRawServer } from '../targets/testing/raw-server.ts';

/** Interrupts `gong run --json` as soon as its standard error matches. */
async function runUntil(text: RegExp, args: readonly string[], project: ScratchProject) {
  const { child, ended, stderrSoFar } = startProcess(
    [GONG_PROGRAM, 'run', ...args, '--json', '--no-html'],
    { id: `early-output-${process.pid}`, cwd: project.root, env: { GONG_LOG_WAITS: '1' } },
  );
  onTestFinished(() => void child.kill());
  await waitUntil(`${text}`, 240_000, () => text.test(stderrSoFar()) || child.exitCode !== null);
  child.kill('SIGINT');
  const result = await ended;
  expect(result.stderr).toMatch(text);
  return result;
}

test('a run announces a violation during its load, and Ctrl-C then explains it', async () => {
  using project = new ScratchProject();
  const flags = '--duration 10m --rate 100/s --key-ops 20 --set inventEvery=5'.split(' ');
  const announcement = /^violation found at [\d.]+ s \(key \S+\); Ctrl-C ends the run/m;
  const { code, stdout } = await runUntil(announcement, [...FLAWED_RUN_ARGS, ...flags], project);
  expect([code, JSON.parse(stdout)]).toMatchObject([1, { verdict: { valid: false } }]);
  // Without a directory, gong report reads the latest result.
  const report = project.runGong('report', '--no-html');
  expect([report.status, report.stdout]).toEqual([0, expect.stringContaining('NOT LINEARIZABLE')]);
});

test('while a run waits for a node, it shows the last error of the probe', async () => {
  using project = new ScratchProject();
  const server = await startRawServer(() => {});
  await server[Symbol.asyncDispose]();
  const wait = /^waiting for the cluster to settle \(\d+ s\): no response from n1 \(.+\)$/m;
  const { stdout } = await runUntil(wait, ['--endpoints', server.url], project);
  expect(JSON.parse(stdout)).toHaveProperty('exit');
});
