import { EXIT, type ExitCode, worstExit } from '../lib/exit-codes.ts';
import { isStopAtLimit, NODE_CRASHED } from '../results/cluster-log.ts';
import { exitCodeOfVerdict } from '../results/verdict-exit.ts';
import { isUncheckedBench } from './bench.ts';
import { type CheckResult, inSuite, passedResult, type SuiteResult } from './check-result.ts';
import { describeClusterFinding, exitCodeOfFinding, findingHeadline } from './cluster-findings.ts';
import { describeKnownFailure, formatKnownFailureLines } from './known-failures.ts';
import { describeNodeExit, hasCrashed } from './node-exit.ts';
import type { LoadedRunDirectory, RunResults } from './record.ts';
import { suggestAllowDocumented } from './text/excuses.ts';
import {
  describeAnomaly,
  describeUndecidedLoss,
  describeUntestedDurability,
} from './text/anomalies.ts';
import { describeAuditOmission } from './text/audit.ts';
import { describeUntestedFailover } from './text/faults.ts';
import { describeEarlyStop } from './text/run-details.ts';
import { describeThreshold, exitCodeOfThreshold, listThresholdResults } from './thresholds.ts';
import { viewVerdict } from './verdicts/index.ts';
import { describeLingeringDamage } from './lingering-damage.ts';
import { readExcuseDecision } from '../results/excuses.ts';

/** Only this many crashes show their log lines, because a crash loop would fill the screen. */
const CRASHES_WITH_LOGS_MAX = 5;
const LISTED_CRASHES_MAX = 20;

/**
 * Lists every result of a run.
 *
 * @param isExcused - whether the violations of the history leave the exit code unchanged
 */
export function listCheckResults(
  run: RunResults,
  isExcused: boolean = readExcuseDecision(run.outcome).isApplied,
): readonly CheckResult[] {
  return [
    ...inSuite('history', listHistoryResults(run, isExcused)),
    ...inSuite('protocol', listFindings(run)),
    ...inSuite('nodes', listCrashes(run)),
    ...inSuite('gates', listGates(run)),
    ...inSuite('thresholds', listThresholds(run)),
    ...inSuite('known failures', listKnownFailures(run, isExcused)),
    ...inSuite('run', [...listErrors(run), ...listWarnings(run), describeCompletion(run)]),
  ];
}

export function exitCodeOfResults(results: readonly CheckResult[]): ExitCode {
  return worstExit(results.map(({ exit }) => exit));
}

/** Neither an interruption nor an undecided history may hide a stall, which causes both. */
export function hasStalled({ findings }: Pick<RunResults, 'findings'>): boolean {
  return findings.some(({ severity }) => severity === 'stall');
}

/** SAFETY: the verdict decides the exit code, so that no view can turn a violation into a pass. */
function listHistoryResults(run: RunResults, excuses: boolean): readonly SuiteResult[] {
  const { verdict } = run;
  if (verdict === undefined) return [];
  const [view, losses] = [viewVerdict(verdict), run.outcome?.losses];
  const own = exitCodeOfVerdict(verdict, { excuses }, losses);
  const exit = own !== EXIT.violation && hasStalled(run) ? EXIT.pass : own;
  const status = exit === EXIT.violation ? 'failed' : 'undecided';
  // The entries of `--expect` have their own annotations.
  const isKnown = readExcuseDecision(run.outcome).coveredBy === 'expectation';
  const advice = suggestAllowDocumented(run);
  const results = view.listResults(run).map((one): SuiteResult => {
    if (one.status !== 'failed' || !excuses)
      return one.status === status ? { ...addAdvice(one, advice), exit } : one;
    const sentence = `${isKnown ? 'known' : 'documented'}; ${one.sentence}`;
    return { ...one, status: 'excused', sentence, title: isKnown ? undefined : one.title };
  });
  if (exit === EXIT.unknown && losses?.undecided !== undefined) {
    const sentence = describeUndecidedLoss(losses.undecided);
    results.push({
      status,
      exit,
      name: 'loss windows',
      type: 'unknown',
      title: 'Unknown',
      sentence,
    });
  }
  const isShown = exit === EXIT.pass || results.some((one) => one.status === status);
  return isShown ? results : [...results, { status, exit, sentence: view.headline }];
}

function addAdvice(result: SuiteResult, advice: readonly string[]): SuiteResult {
  if (advice.length === 0) return result;
  const { sentence, details = [sentence], message = details.join('\n') } = result;
  return { ...result, details: [...details, ...advice], message: [message, ...advice].join('\n') };
}

function listFindings({ findings }: RunResults): readonly SuiteResult[] {
  return findings.map((finding, i) => {
    const { check, severity, sentence } = finding;
    const isWarning = severity === 'warning';
    return {
      status: isWarning ? 'warning' : 'failed',
      exit: exitCodeOfFinding(finding),
      name: `${check} (${i + 1})`,
      type: check,
      title: findingHeadline(finding),
      sentence: isWarning ? `warning: ${sentence}` : sentence,
      details: [sentence],
      line: describeClusterFinding(finding),
    };
  });
}

function listCrashes({ exits }: RunResults): readonly SuiteResult[] {
  const crashes = exits.filter(hasCrashed);
  const failure = { status: 'failed', exit: EXIT.nodeCrashed, type: NODE_CRASHED } as const;
  const listed = crashes.slice(0, LISTED_CRASHES_MAX).map((crash, i): SuiteResult => {
    const { node, signal, lastLines = [], isLoggedOnly = false } = crash;
    const hint = signal === 'SIGKILL' ? ' (not sent by Gong; the system may be out of memory)' : '';
    const sentence = `${describeNodeExit(crash)}${hint}`;
    const hasLog = i < CRASHES_WITH_LOGS_MAX && !isLoggedOnly;
    const log = hasLog ? { file: `logs/${node}.log`, lines: lastLines } : undefined;
    const [name, details] = [`node ${node} crashed (${i + 1})`, [sentence, ...(log?.lines ?? [])]];
    return { ...failure, name, title: 'A node crashed', sentence, details, log };
  });
  if (crashes.length === listed.length) return listed;
  const sentence = `nodes crashed ${crashes.length - listed.length} more times`;
  return [...listed, { ...failure, name: 'more nodes that crashed', sentence }];
}

function listGates({ gateFailures, outcome }: RunResults): readonly SuiteResult[] {
  const failed = gateFailures.map(({ gate, sentence }): SuiteResult => ({
    status: 'failed',
    exit: EXIT.provedNothing,
    name: gate,
    type: 'gate',
    title: `Proved nothing: ${gate}`,
    sentence,
    line: `${gate}: ${sentence}`,
    reason: `sanity check ${gate} failed: ${sentence}`,
  }));
  return [...failed, ...(outcome?.gatesKept ?? []).map(passedResult)];
}

function listThresholds(run: RunResults): readonly SuiteResult[] {
  return listThresholdResults(run).map((threshold) => {
    const [{ text, shown, kept }, line] = [threshold, describeThreshold(threshold)];
    if (kept) return { ...passedResult(text), line };
    return {
      status: 'failed',
      exit: exitCodeOfThreshold(threshold),
      name: text,
      type: 'threshold',
      title: threshold.isUnproven === true ? 'Threshold not proven' : 'Threshold broken',
      sentence: `${text}: ${shown}`,
      line,
      message: line,
      reason: `threshold ${text} failed: ${shown}`,
    };
  });
}

/** An expired entry causes no exit code of its own, because its violation is no longer excused. */
function listKnownFailures(run: RunResults, isExcused: boolean): readonly SuiteResult[] {
  const { expectations, anomalies = [] } = run.outcome ?? {};
  const entries = formatKnownFailureLines(run).map((line, i): SuiteResult => {
    const { outcome, expectation } = expectations?.entries[i] ?? {};
    const status = outcome === 'seen' ? 'passed' : outcome === 'expired' ? 'failed' : 'warning';
    const entry = expectation && {
      name: describeKnownFailure(expectation),
      title: 'Known failure',
    };
    return { status, type: 'expired', sentence: line, line, ...entry };
  });
  const excused = anomalies
    .filter(({ excusedBy }) => excusedBy === 'expectation')
    .map((one) => ({
      name: `${isExcused ? 'excused' : 'known'}: ${one.kind}`,
      sentence: describeAnomaly(one, isExcused),
    }));
  return [...entries, ...excused.map((one) => ({ ...one, status: 'excused' }) as const)];
}

/** Lists the problems of the run itself, which CI can treat as worth a retry. */
function listErrors({ outcome, exits }: RunResults): readonly SuiteResult[] {
  const errors = (outcome?.errors ?? []).map(({ code, what, why, exit }, i): SuiteResult => ({
    status: 'undecided',
    exit: exit ?? (code === 'GONG-E070' ? EXIT.bug : EXIT.infrastructure),
    name: `${code} (${i + 1})`,
    type: code,
    title: code,
    sentence: `${what}: ${why}`,
    message: `${what}\n${why}`,
    line: `${code} ${what}: ${why}`,
    reason: `${code} ${what}`,
  }));
  // A wrong command makes nodes exit before they serve.
  const exit = errors.some((one) => one.exit === EXIT.usage) ? EXIT.usage : EXIT.infrastructure;
  let count = errors.length;
  const ended = exits
    .filter((one) => !hasCrashed(one))
    .map((one): SuiteResult => {
      const warning = toWarning(describeNodeExit(one), 'A node exited unexpectedly');
      // An exit that a user's fault script may have caused is not an error.
      if (one.explainedBy !== undefined) return warning;
      return { ...warning, status: 'undecided', exit, name: `node (${++count})`, type: 'node' };
    });
  return [...errors, ...ended];
}

function toWarning(line: string, title?: string): SuiteResult {
  return { status: 'warning', sentence: line, line, title };
}

function listWarnings(run: RunResults): readonly SuiteResult[] {
  const { outcome, faults, audit } = run;
  const { silentNodes = [], endedEarly: end, interrupted = false, exit } = outcome ?? {};
  const lines = [
    silentNodes.length > 0 ? `final reads got no response from ${silentNodes.join(', ')}` : [],
    describeUntestedFailover(faults) ?? [],
    (audit?.omitted ?? []).map((omission) => `audit: ${describeAuditOmission(omission)}`),
  ].flat();
  const notes = [...(outcome?.notes ?? []), ...describeLingeringDamage(faults)];
  const warnings = [
    ...describeUntestedDurability(run).map((line) => toWarning(line, 'Tested no durability')),
    ...lines.map((line) => toWarning(line)),
    ...notes.map((line, i) => ({ ...toWarning(line), name: `note (${i + 1})` })),
  ];
  if (end)
    warnings.push(
      toWarning(describeEarlyStop(end), isStopAtLimit(end) ? 'Ended early' : undefined),
    );
  if (!interrupted) return warnings;
  const interruption = toWarning('the run was interrupted', 'Interrupted');
  const code = exit === EXIT.terminated ? EXIT.terminated : EXIT.interrupted;
  return [
    ...warnings,
    {
      ...interruption,
      exit: hasStalled(run) ? EXIT.pass : code,
      message: 'the run did not finish',
    },
  ];
}

function describeCompletion(
  run: RunResults & Partial<Pick<LoadedRunDirectory, 'missing' | 'manifest'>>,
): SuiteResult {
  const [{ outcome, verdict, missing = [] }, name] = [run, 'the run reached its end'];
  const hasResult = isUncheckedBench(run.manifest)
    ? (run.bench?.figures.length ?? 0) > 0
    : verdict !== undefined;
  if (outcome?.interrupted === false && hasResult) return passedResult(name);
  const sentence = outcome?.interrupted ? 'the run was interrupted' : 'the run is incomplete';
  const reason = 'the run ended before it recorded its outcome';
  const unfinished = outcome === undefined && { exit: EXIT.infrastructure, reason };
  return { status: 'undecided', name, type: 'partial', sentence, details: missing, ...unfinished };
}
