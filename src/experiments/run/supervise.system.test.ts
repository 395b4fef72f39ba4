import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { hasProcessExited, readStat, trySignal } from '../../clusters/local/proc.ts';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { NightlyResult } from '../nightly/result.ts';
import { superviseRun } from './supervise.ts';

const TICK_MS = 50;

function spawnRun(code: string, cwd: string) {
  const prelude = `
    const { execFileSync, spawn } = require('node:child_process');
    const { writeFileSync } = require('node:fs');
    const beat = (news) => process.send({ type: 'gong-heartbeat', pid: process.pid, ...news });`;
  return spawn(process.execPath, ['--eval', prelude + code], {
    cwd,
    stdio: ['ignore', 'pipe', 'ignore', 'ipc'],
  });
}

const isRunning = (pid: string): boolean => {
  const stat = readStat(Number(pid));
  return stat !== undefined && !hasProcessExited(stat);
};

test.runIf(process.platform === 'linux')(
  'a blocked run is killed with its command, and its watchdog finishes first',
  async () => {
    using project = new ScratchProject();
    const child = spawnRun(
      `process.on('SIGINT', () => {});
    spawn('sh', ['-c', 'cat; sleep 1; echo yes >healed'], { detached: true });
    writeFileSync('pid', String(spawn('sleep', ['600'], { stdio: 'inherit' }).pid));
    beat({ directory: 'here', stage: { name: 'run', limitS: 9999, silenceS: 2 } });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`,
      project.root,
    );
    child.stdout?.resume();
    expect(await superviseRun(child, TICK_MS)).toMatchObject({
      exit: null,
      directory: 'here',
      overdue: { sentence: expect.stringContaining('was killed') },
    });
    expect([project.read('healed'), isRunning(project.read('pid'))]).toEqual(['yes\n', false]);
  },
  120_000,
);

test('a background process that keeps the output open does not hold up an ended run', async () => {
  using project = new ScratchProject();
  const child = spawnRun(
    `const { pid } = spawn('sleep', ['600'], { stdio: ['ignore', 1, 'ignore'], detached: true });
    writeFileSync('pid', String(pid));
    process.exit(3);`,
    project.root,
  );
  child.stdout?.resume();
  const ended = await superviseRun(child, TICK_MS);
  trySignal(Number(project.read('pid')), 'SIGKILL');
  expect(ended).toMatchObject({ exit: 3, overdue: undefined });
}, 120_000);

test('a night ends although a custom fault blocks its run, and names that fault', () => {
  using project = new ScratchProject();
  project.write(
    'stuck.mjs',
    `export const nemesis = {
      inject: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
      heal() {},
    };`,
  );
  const nightly = {
    targets: [FLAWED_TARGET_PATH],
    workloads: ['rw-register'],
    nemeses: ['./stuck.mjs'],
    options: { nodes: 1, duration: '6s', nemesisInterval: '2s', rate: '20/s' },
  };
  project.writeJson('gong.config.json', { suites: { nightly } });
  const { status, stdout, stderr } = project.runGong('nightly', '--budget', '10m', '--json');
  expect(status, stderr).toBe(75);
  expect(JSON.parse(stdout) as NightlyResult).toMatchObject({
    cells: [{ runs: 1 }],
    problems: [expect.stringMatching(/abandoned: an overdue run was killed .*healed: \S*stuck/)],
  });
}, 240_000);
