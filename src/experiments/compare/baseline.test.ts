import { rmSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';

const scripted = new FakeRunPerformer();
afterAll(() => scripted[Symbol.dispose]());

function compare({ root }: ScratchProject, ...more: readonly string[]) {
  const files = ['--baseline', `${root}/baseline.json`, '--results-dir', `${root}/results`];
  return runWithCapturedOutput(
    ['compare', ...FLAWED_RUN_ARGS, ...files, ...more],
    scripted.perform,
  );
}

test('recording a baseline with too few runs warns, and comparing with it exits with 5', async () => {
  using project = new ScratchProject();
  const created = await compare(project, '--max-time', '1ms');
  expect([created.exit, created.stdout]).toEqual([
    0,
    expect.stringContaining('warning: a comparison needs 8'),
  ]);
  const compared = await compare(project);
  expect([compared.exit, compared.stdout]).toEqual([
    5,
    expect.stringContaining('has 1 runs with median'),
  ]);
});

test('a baseline is used only for the metrics and the machine type that it recorded', async () => {
  using project = new ScratchProject();
  scripted.next = ['pass', 'slow'];
  expect((await compare(project)).exit, 'one run failed a threshold').toBe(3);
  expect((await compare(project)).exit, 'the baseline omits the failed run').toBe(0);
  expect(
    (await compare(project, '--metric', 'p99(read)')).exit,
    'the metric is read from the run directories',
  ).toBe(0);

  rmSync(`${project.root}/results`, { recursive: true });
  const other = await compare(project, '--metric', 'p99(read)');
  expect([other.exit, other.stdout]).toEqual([
    5,
    expect.stringContaining('has 0 runs with p99(read)'),
  ]);

  const [stored] = Object.values(JSON.parse(project.read('baseline.json')).machines);
  project.writeJson('baseline.json', { schema: 1, machines: { 'another CPU': stored } });
  const before = project.read('baseline.json');
  const foreign = await compare(project);
  expect([foreign.exit, foreign.stdout]).toEqual([5, expect.stringContaining('--update-baseline')]);
  expect(project.read('baseline.json')).toBe(before);
  expect((await compare(project, '--update-baseline', '--max-time', '1ms')).exit).toBe(0);
  expect(Object.keys(JSON.parse(project.read('baseline.json')).machines)).toHaveLength(2);
});
