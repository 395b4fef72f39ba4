import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { defined } from '../../lib/assert.ts';
import type { RunJson, RunListJson } from '../../report/json.ts';
import { copyTrial, writeTrialReports } from '../hunt/save.ts';
import { runTrial } from '../hunt/trial.ts';

const ARGS = '--nodes 1 --workload rw-register,counter --operation-timeout 30s --json';
const KNOWN = {
  target: 'flawed-target',
  workload: 'rw-register',
  check: 'linearizable',
  kinds: ['value-never-written', 'stale-read', 'stale-or-lost', 'lost-write', 'other'],
  reason: 'registers are broken',
  expires: '2999-01-31',
};

function run(project: ScratchProject, args: string) {
  const { status, stdout } = project.runGong(
    'run',
    '--target',
    FLAWED_TARGET_PATH,
    ...`${ARGS} ${args}`.split(' '),
  );
  const json = JSON.parse(stdout) as RunJson;
  return { status, json, exits: json.workloads?.map(({ exit }) => exit) };
}

test('a bug in one workload decides the run, and every command names that workload', () => {
  using project = new ScratchProject();
  const { status, json, exits } = run(project, '--duration 3s --set keys=w2- --set inventEvery=3');
  expect([status, json.verdict?.valid, json.workload]).toEqual([1, false, 'rw-register,counter']);
  expect([json.workloads?.[0]?.verdict?.valid, exits?.[1]]).toEqual([true, 1]);

  const files = ['junit.xml', 'summary.md', 'report.html', 'workloads/counter/summary.md'];
  const readAll = () => files.map((file) => project.read(`results/latest/${file}`));
  const [junit, summary, page] = readAll();
  expect(junit).toMatch(/package="gong.flawed-target.counter"[^>]* failures="[1-9]/);
  expect(junit).toContain('package="gong.flawed-target.rw-register"');
  expect(summary).toMatch(/^# VIOLATION: counter /);
  expect(page).toContain('href="workloads/counter/report.html"');
  expect(page).toMatch(/<main><div class="finding bad">.*counter: .*<div data-timeline=/);
  expect(page).toMatch(/class="text good">passed<[^]*class="text bad">failed \(\d+\)</);
  expect(page).toMatch(/<section id="timeline"[^]*data-chart="[^"]*rw-register[^"]*counter/);
  const before = readAll();
  for (const file of files) rmSync(join(project.root, 'results/latest', file));
  expect(project.runGong('report', 'results/latest').stdout).toMatch(/VIOLATION: counter\n$/);
  expect(readAll()).toEqual(before);

  const checked = project.runGong('check', 'results/latest', '--json');
  const verdicts = checked.stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).valid);
  expect([checked.status, verdicts]).toEqual([1, [true, false]]);
  const { runs } = JSON.parse(project.runGong('ls', '--json').stdout) as RunListJson;
  expect(runs).toMatchObject([{ exit: 1, valid: false, workload: 'rw-register,counter' }]);
});

test('a workload that the store refuses keeps the run from passing', () => {
  using project = new ScratchProject();
  const { status, json } = run(
    project,
    '--duration 2s --set keys=w2- --set refuseTenths=10 --failover-timeout 1s --no-html',
  );
  expect([status, json.workloads?.[1]?.exit]).toEqual([5, 5]);
  expect(json.workloads?.[1]?.gateFailures.map(({ gate }) => gate)).toContain('enough-incr');
});

test('an excused violation does not stop the run, and hides no violation of another workload', () => {
  using project = new ScratchProject();
  project.writeJson('known.json', [KNOWN]);
  const args = '--expect known.json --stop-on-violation --set inventEvery=3 --key-ops 20 --no-html';
  const excused = run(project, `${args} --set keys=w1- --duration 3s`);
  expect(excused.json).toMatchObject({ endedEarly: null });
  expect(excused.json.workloads?.map(({ verdict }) => verdict?.valid)).toEqual([false, true]);
  expect(excused.exits).not.toContain(1);

  const both = run(project, `${args} --duration 4m`);
  expect([both.status, both.exits, both.json.endedEarly?.type]).toEqual([1, [5, 1], 'violation']);
});

test('a trial of several workloads names the one that failed, and its copy is complete', async () => {
  using project = new ScratchProject();
  const set = ['keys=w2-', 'inventEvery=3'];
  const options = {
    target: FLAWED_TARGET_PATH,
    nodes: '1',
    workload: 'rw-register,counter',
    duration: '4m',
    keyOps: '20',
    seed: '1',
    set,
  };
  const trial = { options, faults: [], isExact: true };
  const directory = join(project.root, 'trial');
  const result = await runTrial(
    trial,
    { directory, defect: undefined },
    new AbortController().signal,
  );
  expect(result).toMatchObject({
    exit: 1,
    finding: expect.stringContaining('(counter, '),
    workloads: [
      { name: 'rw-register', exit: 5 },
      { name: 'counter', exit: 1 },
    ],
  });
  expect(result.failures?.[0]?.workload).toBe('counter');

  const location = { resultsDir: join(project.root, 'results'), suite: 'hunt', isLatest: true };
  const copy = await copyTrial(trial, defined(result.record, 'no record'), location);
  rmSync(directory, { recursive: true });
  await writeTrialReports(trial, copy, false);
  expect(existsSync(join(copy, 'workloads/counter/logs/n1.log'))).toBe(true);
  expect(project.read('results/latest/workloads/counter/summary.md')).toContain(
    `${copy}/trial.json`,
  );
});
