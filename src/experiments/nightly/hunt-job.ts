import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { EXIT } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { listOptionsIn, omitOptions, pickOptions } from '../../lib/options/values.ts';
import { UserError } from '../../lib/user-error.ts';
import { type HuntObserver, performHunt } from '../hunt/hunt.ts';
import { type HuntFlagsAndChoices, prepareHunt, requireHuntable } from '../hunt/prepare.ts';
import type { HuntFinding, HuntResult } from '../hunt/result.ts';
import { saveHunt } from '../hunt/save.ts';
import { announceFinding, describeTrialLine } from '../hunt/terminal.ts';
import { mergeDurability } from '../outcome/durability.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import type { Overdue } from '../run/deadline.ts';
import type { Combination } from './combinations.ts';
import type { HuntSlice, JobResult, NightlyRunJob } from './job.ts';
import type { HuntSubjects, ReplayContent } from './log-line.ts';
import type { RunLogFields } from './run-facts.ts';

/** Returns the options of `gong hunt` for a combination. Its trials choose their own duration. */
export function toHuntChoices({ options, hunt }: Combination): HuntFlagsAndChoices {
  const allowed = pickOptions(options, [...listOptionsIn('hunt'), 'basePort', 'maxDisk']);
  // A fixed port allows only one cluster.
  const jobs = options.basePort === undefined ? hunt?.jobs : 1;
  return { given: omitOptions(allowed, ['workload']), jobs, workloads: hunt?.workloads };
}

/** Runs one hunt. Its findings reach the log through `slice.onFinding` as soon as they are saved. */
export async function runHuntJob(
  { cell, seed }: NightlyRunJob,
  slice: HuntSlice,
  { resultsDir, suite }: { readonly resultsDir: string; readonly suite: string },
  signal: AbortSignal,
): Promise<JobResult> {
  const startMs = performance.now();
  const measureSeconds = (): number => (performance.now() - startMs) / 1e3;
  try {
    const prepared = await prepareHunt({ ...toHuntChoices(cell), probesEngine: true });
    await requireHuntable(prepared.space, signal);
    // A suite may give a target another name.
    const rename = (name: string): string =>
      cell.target + name.slice(prepared.space.base.system.target.name.length);
    const report = async (finding: HuntFinding): Promise<void> =>
      slice.onFinding(toFindingFacts(finding, rename(finding.name)), await readReplay(finding));
    let overdue: Overdue | undefined;
    const observer: HuntObserver = {
      runOverdue: (one) => void (overdue = overdue?.mayHaveLeftFaults === true ? overdue : one),
      trialEnded: (ended) => slice.report(`  ${describeTrialLine(ended)}`),
      print: (line) => slice.report(`  ${line}`),
      findingSaved: report,
      findingEstablished: (one) => {
        for (const line of announceFinding({ ...one, name: rename(one.name) }))
          slice.report(`  ${line}`);
      },
    };
    const { result, directory } = await performHunt({
      ...prepared,
      ...slice,
      seed,
      shrinkBudgetNs: undefined,
      keepGoing: false,
      isKnown: (failure) => slice.isKnown({ ...failure, finding: rename(failure.finding) }),
      resultsDir,
      suite,
      signal,
      observer,
    });
    for (const one of result.findings) if (one.reproduction !== null) await report(one);
    if (directory !== undefined) await saveHunt(result, directory);
    const program = result.program && { program: { target: cell.target, ...result.program } };
    const facts = {
      ...toHuntFacts(result),
      ...program,
      ...(directory !== undefined && { directory }),
    };
    return { facts: { ...facts, overdue }, seconds: measureSeconds() };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const sentence = `${error.code}  ${error.message}: ${error.why.split('\n')[0]}`;
    return { facts: { exit: exitCodeOf(error), sentence }, seconds: measureSeconds() };
  }
}

async function readReplay({ replayFile }: HuntFinding): Promise<ReplayContent | undefined> {
  // The hunt has reported a failure to write the file.
  return readFile(replayFile, 'utf8').then(JSON.parse, () => undefined);
}

function toFindingFacts(
  finding: HuntFinding,
  name: string,
): RunLogFields & { readonly finding: string } {
  const { exit, kind, anomaly, sentence, diagnosis, place = [], directory, priorFaults } = finding;
  return {
    exit,
    finding: name,
    kind,
    sentence,
    directory,
    priorFaults,
    ...(anomaly !== undefined && { anomaly }),
    ...(diagnosis && { diagnosis }),
    ...(place.length > 0 && { place }),
  };
}

/**
 * The findings have lines of their own. Inconclusive trials are weighed against the passed ones of all
 * hunts of the nightly run, because one hunt may have had time for only one trial.
 */
function toHuntFacts(result: HuntResult): RunLogFields {
  const { trialLog, reasons, trials, lastProblem } = result;
  const isInterruption = (exit: number): boolean =>
    exit === EXIT.interrupted || exit === EXIT.terminated;
  const outage = reasons.find(
    ({ exit, directory }) => exit === EXIT.provedNothing && directory !== undefined,
  );
  const error = reasons.find(
    ({ exit }) =>
      exit === EXIT.infrastructure ||
      (classifyRunExit(exit) === 'aborted' && !isInterruption(exit)),
  );
  const contended = trialLog.filter(({ kind, exit }) => kind === 'contended' && exit === EXIT.pass);
  const kinds = new Set(trialLog.flatMap(({ faults }) => Object.keys(faults)));
  const countFaults = (kind: string): number =>
    trialLog.reduce((sum, { faults }) => sum + (faults[kind] ?? 0), 0);
  const excused = result.excused.flatMap(({ anomalies }) => anomalies);
  const shrunk = result.findings.map((one) => ({ directory: one.shrunkDirectory }));
  const durability = mergeDurability(result.durability ?? []);
  return {
    exit: (error ?? outage)?.exit ?? EXIT.pass,
    sentence: error?.text ?? lastProblem?.why,
    ...(error === undefined && outage !== undefined && { hasOutage: true }),
    ...(excused.length > 0 && { excused }),
    ...(durability && { durability }),
    faults: Object.fromEntries(kinds.values().map((kind) => [kind, countFaults(kind)])),
    hunt: {
      trials: { ...trials, passed: trials.passed - contended.length },
      turns: result.turns,
      subjects: listSubjects(result),
      kept: [
        ...trialLog,
        { directory: lastProblem?.directory },
        ...result.findings,
        ...shrunk,
      ].flatMap(({ directory }) => (directory ? path.basename(directory) : [])),
    },
  };
}

function listSubjects(result: HuntResult): HuntSubjects {
  const { scenarios = [], faults, untestedFaults = [], workloads, untestedWorkloads = [] } = result;
  const survived = untestedFaults.filter(({ isSurvived }) => isSurvived);
  return {
    scenarios: scenarios.filter(({ obstacle }) => obstacle === null).map(({ name }) => name),
    faults: [...Object.keys(faults), ...survived.map(({ kind }) => kind)],
    workloads: [...Object.keys(workloads), ...untestedWorkloads],
  };
}
