import { readdirSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recordEvents } from '../dev/testing/events.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../dev/testing/scripted-runs.ts';
import { DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import { runBench } from './bench/bench.ts';
import { runCompareCommand } from './compare/compare.ts';
import type { ExperimentControl, ExperimentEvent, ExperimentResult } from './control.ts';
import { runDoctorCommand } from './doctor/doctor.ts';
import { runHuntCommand } from './hunt/run-hunt.ts';
import { runInitCommand } from './init/init.ts';
import { mergeResults } from './merge.ts';
import { runNightlyCommand } from './nightly/nightly.ts';
import { performRun } from './run/run.ts';
import { repeatUntilFailure } from './run/until-failure.ts';
import { runSimCommand } from './sim/simulate.ts';
import { runStaleCommand } from './stale/stale.ts';
import { runSweepCommand } from './sweep/sweep.ts';

type Experiment = (control: ExperimentControl) => Promise<ExperimentResult>;

/** Only an abort ends these runs within the time limit of a test. */
const given = { nodes: '1', duration: '1h' };
const flags = { ...DEFAULT_RUN_FLAGS, ...given };
const { values: _values, ...staleFlags } = flags;
const series = { argv: [], options: given };
const comparison = { ...flags, variant: [], precision: '5%', maxTime: '1h' };
const set = ['raft.fsync=always', 'raft.fsync=never'];
const sweep = {
  ...series,
  flags: { ...flags, variant: [], repeat: '1', set: ['raft.fsync=always,never'] },
};

function enterScratchProject(): ScratchProject {
  const [project, before] = [new ScratchProject(), process.cwd()];
  process.chdir(project.root);
  for (const name of ['GITHUB_STEP_SUMMARY', 'GONG_ARGV_FROM']) vi.stubEnv(name, undefined);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    process.chdir(before);
    project[Symbol.dispose]();
  });
  return project;
}

/** Calls an experiment, and checks that it leaves the process alone and returns what it has sent. */
async function call(
  experiment: Experiment,
  abortsAt?: ExperimentEvent['type'],
): Promise<ExperimentResult> {
  using stdout = vi.spyOn(process.stdout, 'write');
  using stderr = vi.spyOn(process.stderr, 'write');
  using on = vi.spyOn(process, 'on');
  const control = recordEvents(({ type }) => type === abortsAt);
  const result = await experiment(control);
  expect([...stdout.mock.calls, ...stderr.mock.calls]).toEqual([]);
  expect(on.mock.calls.filter(([name]) => String(name).startsWith('SIG'))).toEqual([]);
  const sent = control.events.flatMap((event) => (event.type === 'result' ? [event.json] : []));
  expect(sent).toEqual(result.json === undefined ? [] : [result.json]);
  return result;
}

test.for<[string, ExperimentEvent['type'], Experiment]>([
  ['run', 'progress', (control) => performRun({ options: given }, control)],
  ['until-failure', 'progress', (control) => repeatUntilFailure({ options: given }, '9', control)],
  [
    'hunt',
    'start',
    (control) => runHuntCommand({ ...flags, budget: '1h', shrink: true }, {}, control),
  ],
  [
    'nightly',
    'start',
    (control) => runNightlyCommand(undefined, { resultsDir: 'results' }, control),
  ],
  [
    'compare',
    'progress',
    (control) => runCompareCommand([], { ...series, flags: { ...comparison, set } }, control),
  ],
  [
    'baseline',
    'progress',
    (control) =>
      runCompareCommand(
        [],
        { ...series, flags: { ...comparison, baseline: 'base.json' } },
        control,
      ),
  ],
  ['sweep', 'progress', (control) => runSweepCommand(sweep, control)],
  [
    'bench',
    'start',
    (control) =>
      runBench(
        { ...flags, duration: '1m', operations: 'write', keys: '10', ceiling: false },
        [],
        control,
      ),
  ],
  [
    'stale',
    'progress',
    (control) => runStaleCommand([], { ...staleFlags, readModes: 'all' }, given, control),
  ],
  [
    'sim',
    'progress',
    (control) =>
      runSimCommand(
        { duration: '1h', traceLevel: 'story', shrink: true, corpus: true, resultsDir: 'results' },
        control,
      ),
  ],
])(
  '%s is silent, and returns a partial result after an abort at its first %s event',
  async ([, abortsAt, experiment]) => {
    enterScratchProject();
    expect(await call(experiment, abortsAt)).toMatchObject({
      exit: 130,
      json: { schema: expect.any(Number) },
    });
  },
);

test('merge and doctor are silent, and throw after an abort', async () => {
  enterScratchProject();
  // Doctor loads the Docker client, which adds signal listeners of its own to remove lock files.
  await import('testcontainers');
  using runs = new FakeRunPerformer();
  await call((control) => runSweepCommand({ ...sweep, perform: runs.perform }, control));
  const merge: Experiment = (control) =>
    mergeResults(['results'], { resultsDir: 'merged' }, [], control);
  const doctor: Experiment = (control) => runDoctorCommand(flags, control);
  for (const experiment of [merge, doctor]) {
    expect(await call(experiment)).toMatchObject({ json: { schema: 1 } });
    await expect(
      experiment({ ...recordEvents(), signal: AbortSignal.abort() }),
    ).rejects.toMatchObject({ name: 'AbortError' });
  }
});

test('init is silent, and writes nothing after an abort', async () => {
  const { root } = enterScratchProject();
  const init: Experiment = (control) => runInitCommand({ ci: 'none', check: false }, control);
  expect(await init({ ...recordEvents(), signal: AbortSignal.abort() })).toEqual({ exit: 130 });
  expect(readdirSync(root)).toEqual([]);
  expect(await call(init)).toEqual({ exit: 0 });
  expect(readdirSync(root)).toContain('gong.config.ts');
});
