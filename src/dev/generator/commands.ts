/** Performs a setup as each command would. Simulated runs replace the child processes and the load of a benchmark. */
import path from 'node:path';
import { runCheckCommand } from '../../cli/check/check.ts';
import { runBench } from '../../experiments/bench/bench.ts';
import { prepareHunt } from '../../experiments/hunt/prepare.ts';
import { TrialSource } from '../../experiments/hunt/trial-source.ts';
import { runTrial } from '../../experiments/hunt/trial.ts';
import { assessRun } from '../../experiments/nightly/run-facts.ts';
import { readSuite } from '../../experiments/nightly/suite.ts';
import { readOptionalRunRecord } from '../../experiments/outcome/failure-name.ts';
import {
  decideOutcome,
  type OverallOutcome,
  type RunOutcome,
} from '../../experiments/outcome/outcome.ts';
import { classifyRunExit } from '../../experiments/outcome/run-class.ts';
import { runProbe } from '../../experiments/stale/probe.ts';
import { defined } from '../../lib/assert.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { type GivenOptions, pickOptions } from '../../lib/options/values.ts';
import { addReplayOptions } from '../../plan/replay-file.ts';
import type { RunJson } from '../../report/json.ts';
import type { CommandName } from './setups.ts';
import type { SimulatedProject } from './simulate.ts';

const HUNT_BUDGET_NS = 60 * SECOND;
const BENCH_LOAD_NS = SECOND;

export const COMMANDS: Readonly<
  Record<CommandName, (project: SimulatedProject) => Promise<ExitCode>>
> = {
  run: async (project) => (await performSetup(project)).exit,
  check: checkStoredRun,
  hunt,
  bench,
  stale: probeStaleness,
  nightly: performNightlyRun,
};

export function performSetup(project: SimulatedProject): ReturnType<SimulatedProject['perform']> {
  return project.perform({ options: { ...project.setup.options, ...project.declarePromise() } });
}

/** `gong check` repeats no sanity check, so the verdict of a run that proved nothing says nothing. */
async function checkStoredRun(project: SimulatedProject): Promise<ExitCode> {
  const { exit, directory = '' } = await performSetup(project);
  if (exit !== EXIT.pass && exit !== EXIT.violation) return exit;
  const flags = { budget: '60s', engine: 'auto', explainBudget: '5s', verify: true };
  const { expect } = project.declarePromise();
  using _captured = project.captureOutput();
  return await runCheckCommand([directory], { ...flags, ...(expect && { expect }) });
}

async function hunt(project: SimulatedProject): Promise<ExitCode> {
  const { workload, seed = '' } = project.setup.options;
  // By default, a hunt also draws storage faults, which need real processes.
  const nemesis = project.setup.topology === 'single' ? 'kill,pause' : 'kill,pause,partition';
  const given = {
    target: project.writeTargetFile(),
    ...(workload && { workload }),
    nemesis,
    rate: '20/s',
  };
  const prepared = await prepareHunt({ given, jobs: 1 });
  const source = new TrialSource({ ...prepared, seed, budgetNs: HUNT_BUDGET_NS });
  const runChild = async (_: unknown, flags: GivenOptions) => {
    const options = addReplayOptions(flags) ?? flags;
    const { exit, json } = await project.perform({ options, purpose: 'trial' });
    return { exit, result: json as RunJson, errors: [], seconds: 0 };
  };
  const runs: RunOutcome[] = [];
  for (let leftNs = HUNT_BUDGET_NS; leftNs > 5 * SECOND;) {
    const trial = source.drawTrial(leftNs);
    const where = { directory: path.join(project.root, `trial-${runs.length}`), defect: undefined };
    const result = await runTrial(trial, where, project.signal, runChild);
    source.learn(trial, result);
    runs.push({ subject: 'trials', exit: result.exit, why: result.why });
    if (classifyRunExit(result.exit) === 'failed') break;
    leftNs -= defined(parseDuration(trial.options.duration ?? ''), 'a trial needs a duration');
  }
  return decideOutcome(runs).exit;
}

/** Returns the decision on the checked clients. Without its load, the benchmark itself proves nothing. */
async function bench(project: SimulatedProject): Promise<ExitCode> {
  const flags = {
    ...pickOptions(project.setup.options, ['seed']),
    target: project.writeTargetFile(),
    cluster: 'local',
    set: [],
    operations: 'write,read',
    keys: '10',
    duration: '1s',
    ceiling: false,
    commit: 'none',
    html: false,
    resultsDir: project.root,
  };
  const { json } = await runBench(flags, ['bench'], project, (context) =>
    project.recordBeside(context, BENCH_LOAD_NS),
  );
  const { reasons } = json as OverallOutcome;
  return worstExit(reasons.flatMap(({ subject, exit }) => (subject === null ? [] : [exit])));
}

async function probeStaleness(project: SimulatedProject): Promise<ExitCode> {
  const given = pickOptions(project.setup.options, ['seed', 'duration']);
  const flags = { resultsDir: project.root, html: false };
  return (await runProbe(flags, given, project, (request) => project.perform(request))).exit;
}

async function performNightlyRun(project: SimulatedProject): Promise<ExitCode> {
  const { workload, nemesis = 'none', rate, seed = '' } = project.setup.options;
  const suite = {
    targets: [project.writeTargetFile()],
    workloads: [workload],
    nemeses: [nemesis],
    options: { rate },
    budget: '5m',
  };
  const config = project.writeJson('gong.config.json', { suites: { nightly: suite } });
  const { combinations } = await readSuite(undefined, { config });
  const cell = defined(combinations[0], 'the suite has no combination');
  const options = { seed, ...cell.options };
  const { exit, directory } = await project.perform({ options, purpose: 'trial' });
  return (await assessRun(cell, await readOptionalRunRecord(directory), exit)).exit;
}
