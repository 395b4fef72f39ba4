import { existsSync, statSync } from 'node:fs';
import { assessViolations } from '../../analysis/checks/diagnose.ts';
import { analyzeVerdict } from '../../analysis/checks/index.ts';
import { measureReads, type ReadMeasurements } from '../../analysis/checks/reads.ts';
import { judgeFile } from '../../analysis/judge/index.ts';
import type { IsolationBudget } from '../../analysis/judge/isolation/judge.ts';
import { MEASURED_HISTORY_BYTES_MAX } from '../../analysis/staleness/files/run-staleness.ts';
import { type StalenessReport, summarizeStaleness } from '../../analysis/staleness/report.ts';
import { checkDeliveryGate } from '../../analysis/thresholds/delivery-check.ts';
import { evaluateThreshold } from '../../analysis/thresholds/threshold-result.ts';
import { EXIT, type ExitCode, interruptExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import {
  exitCodeOfResults,
  hasCrashed,
  listCheckResults,
  type RunResults,
} from '../../report/index.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { ClusterEventLogWriter, type RunOutcome } from '../../results/cluster-log.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import { toStoredVerdict } from '../../results/nothing-proved.ts';
import type { TestedProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { documentedAnomalies } from '../../plan/documented-anomalies.ts';
import {
  excuseKnownViolations,
  formatUtcDate,
  type KnownViolationsFile,
} from '../../plan/expectations.ts';
import type { RecordedWorkload, RunContext } from './record.ts';
import { checkCatchUpGate } from '../../plan/lag-measurement.ts';
import { suggestReplicasFlag } from '../../plan/replicas.ts';
import { checkProbeWrites } from '../../harness/gates/probe-writes.ts';
import { hasFailed } from '../../harness/gates/result.ts';
import { describeUndecodedResults } from '../../harness/gates/undecoded-results.ts';
import { checkDurability } from './durability.ts';
import { sendNote } from '../control.ts';
import { StageWaits } from './view.ts';
import { decideExcuses } from '../../results/excuses.ts';

/** The checker's time budget after an interruption, when the user wants a quick exit. */
const INTERRUPTED_CHECK_BUDGET_NS = 5_000_000_000;

export interface AnalyzedRun extends Pick<RecordedWorkload, 'plan' | 'errors'> {
  /** The same facts that the saved run directory will contain. */
  readonly results: RunResults & { readonly outcome: RunOutcome };
  /** The exit code, not counting errors in writing the reports. */
  readonly exit: ExitCode;
  readonly reads: ReadMeasurements;
  /** Null if the manifest cannot be read. */
  readonly program: TestedProgram | null;
}

export interface RunExcuses {
  /** The file of `--expect`. */
  readonly expected?: KnownViolationsFile | undefined;
  /** Whether the anomalies that the target documents are excused. */
  readonly honorsPromise: boolean;
}

/**
 * Checks the history, evaluates the thresholds, diagnoses the violations and applies the excuses.
 * An error in one step becomes a result of the run, and a failed diagnosis excuses nothing.
 */
export async function analyzeRun(
  recorded: RecordedWorkload,
  context: RunContext,
  { expected, honorsPromise }: RunExcuses,
): Promise<AnalyzedRun> {
  const [{ paths, control }, { plan, result, exits, findings }] = [context, recorded];
  const errors = [...recorded.errors];
  using waits = new StageWaits(control);
  waits.enter('judge');
  const attempt = <T>(step: Promise<T>): Promise<T | undefined> =>
    step.catch((error: unknown) => void errors.push(error));
  const manifest = await readManifest(paths.manifest).catch(() => undefined);
  const reads = measureReads(paths, manifest);
  const staleness = await attempt(measureStaleness(recorded, context, reads));
  // If there is no history, the run has already recorded an error.
  const checked =
    plan.rules.hasClients && existsSync(paths.history)
      ? await attempt(checkHistory(recorded, context, staleness))
      : undefined;
  using _wait = control.showWait?.(
    checked?.valid === false ? 'violation found; diagnosing it' : 'analyzing the run',
  );
  await recorded[Symbol.asyncDispose]();
  const verdict =
    checked && ((await attempt(labelVersions(checked, recorded, context))) ?? checked);
  if (verdict !== undefined) await attempt(saveVerdict(verdict, context));
  const measured = evaluateThresholds(recorded, staleness, verdict);
  await attempt(saveMeasurements(measured, recorded, context));

  const [{ target, clusterKind }, [{ workload, promise, allowance }]] = [
    plan.system,
    plan.workloads,
  ];
  const today = formatUtcDate(new Date(manifest?.startedAt ?? Date.now()));
  const run = { target: target.name, workload: workload.name, today };
  const assessed = await attempt(
    assessViolations(
      paths,
      verdict,
      { ...documentedAnomalies(promise, workload), isRaft: target.protocol === 'raft' },
      (found) => expected && excuseKnownViolations(expected, run, verdict, found),
      { ...checkerBudget(recorded, context), model: workload.check ?? workload.model },
    ),
  );
  const { assessment, verdict: shown = verdict } = assessed ?? {};
  if (shown !== undefined && shown !== verdict) await attempt(saveVerdict(shown, context));
  const excuses = decideExcuses(assessment ?? {}, honorsPromise);
  const hints = [
    ...suggestReplicasFlag(
      { clusterKind, plan: plan.faults.planned, hasWeakReads: allowance.hasWeakReads },
      assessment?.anomalies,
    ),
    ...describeUndecodedResults(result?.statistics?.counts),
  ];
  for (const hint of hints) sendNote(control, `note: ${hint}\n`);
  const { passedGates = [] } = result ?? {};
  // If no sanity check has passed, the harness has skipped them. A violation needs none.
  const isGated = passedGates.length > 0 && (verdict?.valid !== false || excuses.isApplied);
  const { gate, untested } = (isGated && (await attempt(checkDurability(plan, paths)))) || {};
  const ofDurability = gate && hasFailed(gate) ? [gate] : [];
  await attempt(saveGateFailures(ofDurability, context));
  const outcome: RunOutcome = {
    exit: interruptExit(control.signal) ?? EXIT.pass,
    interrupted: control.signal.aborted,
    endedEarly: result?.endedEarly ?? null,
    errors: errors.map((error) => ({ ...toRunError(error), exit: exitCodeOf(error) })),
    notes: [...recorded.notes, ...hints],
    ...(recorded.omittedRequests.length > 0 && { omittedRequests: recorded.omittedRequests }),
    gatesKept: [...passedGates, ...(gate && !hasFailed(gate) ? [gate.gate] : [])],
    ...(untested !== undefined && { untestedDurability: untested }),
    // An interrupted run does not wait for the nodes to respond.
    silentNodes: control.signal.aborted ? [] : (result?.silentNodes ?? []),
    expectations: null,
    ...assessment,
    ...(verdict?.valid === false && { excuses }),
  };
  const { load, faults = [], audit, gateFailures: failed = [] } = result ?? {};
  const [{ statistics }, { storage }] = [measured, recorded];
  const gateFailures = [...failed, ...measured.gateFailures, ...ofDurability];
  const facts = {
    verdict: shown,
    statistics,
    load,
    faults,
    audit,
    storage,
    gateFailures,
    exits,
    findings,
  };
  const exit = exitCodeOfResults(listCheckResults({ ...facts, outcome }, excuses.isApplied));
  const results = { ...facts, outcome: { ...outcome, exit } };
  return { plan, errors, results, exit, reads, program: manifest?.program ?? null };
}

/** Only a threshold or the workload needs the staleness before the reports. */
async function measureStaleness(
  { plan, result }: RecordedWorkload,
  { paths }: RunContext,
  reads: ReadMeasurements,
): Promise<StalenessReport | undefined> {
  if (result?.statistics === undefined) return undefined;
  const [{ workload, thresholds }] = plan.workloads;
  const hasLimit = thresholds.some(({ metric }) => metric.type === 'staleness');
  if ((hasLimit && result.isComplete) || result.catchUp !== undefined) return reads.staleness();
  if (workload.countsUp !== true) return undefined;
  const { size } = statSync(paths.history);
  const isSmall =
    size > 0 && (size <= MEASURED_HISTORY_BYTES_MAX || workload.polling !== undefined);
  return isSmall || result.hasMissingWrites ? reads.staleness() : undefined;
}

async function checkHistory(
  recorded: RecordedWorkload,
  context: RunContext,
  staleness: StalenessReport | undefined,
): Promise<JudgeVerdict> {
  const [{ paths, view, hooks }, { plan, checker, result, exits }] = [context, recorded];
  view.stage('judge');
  hooks.onStage?.('judge');
  const [budget, { model }] = [checkerBudget(recorded, context), plan.workloads[0].workload];
  let verdict = await checker.verdict(budget, result?.epochs);
  // A model that allows stale reads also accepts the final reads after a lost write, and the value of
  // a failed one. The manifest then names the workload's strict model, so that `gong check` reaches
  // the same verdict.
  const { missingWrites = [], corrupt = [] } = staleness ?? {};
  const hasLoss = missingWrites.some(({ kind }) => kind !== 'possibly-lost');
  if ((hasLoss || corrupt.length > 0) && verdict.valid !== false && verdict.model !== model) {
    await writeManifest(paths.manifest, { ...(await readManifest(paths.manifest)), model });
    ({ verdict } = await judgeFile(paths.history, { ...budget, model }));
  }
  return { ...verdict, nodeCrashes: exits.filter(hasCrashed) };
}

async function labelVersions(
  verdict: JudgeVerdict,
  { plan, result }: RecordedWorkload,
  { paths }: RunContext,
) {
  const first = plan.faults.versions?.first;
  if (first === undefined || result === undefined) return verdict;
  const versions = { first, faults: result.faults };
  return analyzeVerdict(verdict).labelVersions(versions, paths.history);
}

async function saveVerdict(verdict: JudgeVerdict, { plan, paths, hooks }: RunContext) {
  hooks.onStage?.('report');
  await writeJson(paths.verdict, {
    ...toStoredVerdict(verdict),
    plantedBug: plan.system.defect?.name,
  });
}

type Measurements = Pick<RunResults, 'statistics' | 'gateFailures'>;

/** Thresholds are meaningless for a partial run. */
function evaluateThresholds(
  { plan, result, findings }: RecordedWorkload,
  staleness: StalenessReport | undefined,
  verdict: JudgeVerdict | undefined,
): Measurements {
  const snapshot = result?.statistics;
  const [{ workload, thresholds }] = plan.workloads;
  const limits = result?.isComplete === true ? thresholds : [];
  if (snapshot === undefined || (limits.length === 0 && staleness === undefined))
    return { statistics: snapshot, gateFailures: [] };
  const convergence = verdict && analyzeVerdict(verdict).convergence;
  const statistics = {
    ...snapshot,
    ...(staleness && { staleReads: summarizeStaleness(staleness) }),
    thresholds: limits.map((one) => evaluateThreshold(one, snapshot, staleness, convergence)),
  };
  // Exit code 5 would hide a stall.
  const hasStalled = findings.some(({ severity }) => severity === 'stall');
  const gateFailures = [
    ...checkDeliveryGate(limits, statistics),
    ...checkCatchUpGate(limits, result?.catchUp),
    ...(workload.polling && plan.faults.planned.length === 0
      ? checkProbeWrites(statistics, plan.durationNs)
      : []),
  ];
  return { statistics, gateFailures: hasStalled ? [] : gateFailures };
}

async function saveMeasurements(
  { statistics, gateFailures }: Measurements,
  { plan, result }: RecordedWorkload,
  context: RunContext,
): Promise<void> {
  if (statistics === result?.statistics) return;
  const plantedBug = plan.system.defect?.name;
  await writeJson(context.paths.stats, { ...statistics, load: result?.load, plantedBug });
  await saveGateFailures(gateFailures, context);
}

async function saveGateFailures(
  gateFailures: Measurements['gateFailures'],
  { paths, clock }: RunContext,
): Promise<void> {
  if (gateFailures.length === 0) return;
  using log = new ClusterEventLogWriter(paths.cluster);
  for (const failure of gateFailures) log.append({ time: clock.now(), type: 'gate', ...failure });
}

function checkerBudget({ plan }: RecordedWorkload, { control }: RunContext): IsolationBudget {
  const signal = plan.purpose === 'trial' ? delayAbort(control.signal) : control.signal;
  const [{ timeNs, memoryBytes }, isInterrupted] = [plan.rules.budget, control.signal.aborted];
  return {
    budgetNs: isInterrupted ? Math.min(timeNs, INTERRUPTED_CHECK_BUDGET_NS) : timeNs,
    memoryBytesMax: memoryBytes,
    signal: isInterrupted ? undefined : signal,
  };
}

/** An interruption during the check leaves a trial as much time as one before it. */
function delayAbort(signal: AbortSignal): AbortSignal {
  const delayed = new AbortController();
  const start = (): void =>
    void setTimeout(() => delayed.abort(), INTERRUPTED_CHECK_BUDGET_NS / 1e6).unref();
  signal.addEventListener('abort', start, { once: true });
  return delayed.signal;
}
