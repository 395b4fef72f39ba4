import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf, formatErrorForTerminal, formatStack } from '../../lib/failure-message.ts';
import { buildRunJson, hasCrashed } from '../../report/index.ts';
import { describeExitCode } from '../../report/text/exit.ts';
import { hasStall } from '../../report/text/run-details.ts';
import type { RunJson } from '../../report/json.ts';
import { type RunPaths, runPaths } from '../../results/paths.ts';
import { RunLog } from '../../results/run-log.ts';
import { type ExperimentControl, sendNote, sendResult, waitFor } from '../control.ts';
import type { AnalyzedRun } from './analyze.ts';
import { describeRemainingKeys, hasOperations, recordFootprint } from '../guards/footprint.ts';
import type { RunContext } from './record.ts';
import { saveReports } from './save.ts';
import { describeRunInFull, type RunEnding, sendRunEnding, sendRunSummary } from './summary.ts';
import { nameAppliedExcuse } from '../../results/excuses.ts';
import { describeDocumentedAnomalies } from '../../plan/documented-anomalies.ts';
import { formatWorkloadNames } from '../../plan/run-plan.ts';

/** The nodes' archived data is deleted after these exit codes. Only a failed run needs it. */
const EXITS_THAT_DELETE_NODE_DATA: ReadonlySet<ExitCode> = new Set([
  EXIT.pass,
  EXIT.interrupted,
  EXIT.terminated,
]);

/** Sends the summary before it writes the reports, which can be slow and can fail. */
export async function publishRun(
  { plan, results: facts, exit: known, errors, program, reads }: AnalyzedRun,
  context: RunContext,
  args: readonly string[],
): Promise<{ readonly exit: ExitCode; readonly json: RunJson; readonly directory: string }> {
  const { paths, control, clock, view } = context;
  const {
    inputs: { flags },
    seed,
    system,
    rules,
    workloads,
  } = plan;
  const [{ nodes, target }, { notes = [] }] = [system, facts.outcome];
  const plantedBug = system.defect?.name;
  const argv = ['gong', ...args];
  const network = system.roundTrips && { rtt: system.roundTrips.description };
  const run = {
    results: facts,
    identity: {
      argv,
      seed,
      target: target.name,
      ...(program && { program }),
      ...(plantedBug && { plantedBug }),
      ...network,
    },
    thresholds: workloads.flatMap((one) => one.thresholds),
    promise:
      workloads.length > 1 ? undefined : describeDocumentedAnomalies(workloads[0], system.readMode),
  };
  const hasPage = flags.html !== false && rules.maxDiskBytes === undefined;
  const footprint = recordFootprint(system);
  const written = facts.workloads?.map(({ directory }) => runPaths(directory)) ?? [paths];
  const keys = (await Promise.all(written.map(hasOperations))).includes(true)
    ? describeRemainingKeys([footprint], paths.root)
    : undefined;
  const endWith = (exit: ExitCode, isPageWritten: boolean): RunEnding => {
    const meaning =
      (exit === 0 ? nameAppliedExcuse(facts.outcome) : undefined) ??
      describeExitCode(exit, hasStall(facts));
    const status = `exit ${exit} (${meaning})   seed ${seed}   ${paths.root}`;
    return { exit, status, keys, page: isPageWritten ? paths.report : undefined };
  };
  const text = describeRunInFull(run);
  sendErrors(errors, context);
  const isPrinted = flags.json !== true && view.showsSummary;
  if (isPrinted) sendRunSummary(control, run, endWith(known, hasPage), flags.verbose === true);
  const { nodeData } = context;
  const unsaved =
    nodeData !== undefined && hasStoreFailed(facts, known)
      ? await waitFor(control, 'saving the data of the nodes', nodeData.save(paths.archiveDir))
      : [];
  for (const note of unsaved) sendNote(control, `${note}\n`);
  const late = await saveReports({
    paths,
    facts,
    reads,
    time: clock.now(),
    control,
    isDiskBounded: rules.maxDiskBytes !== undefined,
    html: flags.html !== false,
  });
  sendErrors(late, context);
  const exit = worstExit([known, ...late.map(exitCodeOf)]);
  if (EXITS_THAT_DELETE_NODE_DATA.has(exit))
    await rm(paths.archiveDir, { recursive: true, force: true });
  const names = { target: target.name, program, workload: formatWorkloadNames(plan) };
  const identity = { seed, nodes, plantedBug: plantedBug ?? null, ...names };
  const reportedFacts = { ...facts, outcome: { ...facts.outcome, exit } };
  const json = buildRunJson(reportedFacts, {
    directory: paths.root,
    ...identity,
    ...network,
    ...(footprint && { footprint }),
  });
  sendResult(control, json);
  const ending = endWith(exit, existsSync(paths.report));
  if (ending.page !== undefined) control.onEvent({ type: 'page', file: ending.page });
  if (isPrinted) sendRunEnding(control, run, ending);
  else view.note(`\n${keys === undefined ? '' : `keys: ${keys}\n`}${ending.status}\n`);
  const stacks = [...errors, ...late].map((one) => formatErrorForTerminal(one) + formatStack(one));
  appendSummaryToLog(context, [...notes, ...unsaved, text, ...stacks, `exit ${exit}`]);
  return { exit, json, directory: paths.root };
}

/** Whether a run has a crash, a stall, or a violation that is neither documented nor known. */
function hasStoreFailed(results: AnalyzedRun['results'], exit: ExitCode): boolean {
  if (EXITS_THAT_DELETE_NODE_DATA.has(exit)) return false;
  return (results.workloads ?? [results]).some(({ exits, findings, verdict, outcome }) => {
    const { diagnoses = [] } = outcome ?? {};
    const isExcused = diagnoses.length > 0 && diagnoses.every((one) => one.isExcused);
    return (
      exits.some(hasCrashed) ||
      findings.some(({ severity }) => severity !== 'warning') ||
      (verdict?.valid === false && !isExcused)
    );
  });
}

export function sendErrors(
  errors: readonly unknown[],
  { paths, control }: { readonly paths: RunPaths; readonly control: ExperimentControl },
): void {
  for (const error of errors) control.onEvent({ type: 'error', error, log: paths.runLog });
}

/** Appends the summary to `run.log`. It was already printed, so a failure here is not fatal. */
function appendSummaryToLog({ paths, control }: RunContext, parts: readonly string[]): void {
  try {
    using log = new RunLog(paths.runLog);
    for (const part of parts) if (part !== '') log.appendEntry(part);
  } catch (error) {
    control.onEvent({ type: 'error', error });
  }
}
