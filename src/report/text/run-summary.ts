import { isStopAtLimit } from '../../results/cluster-log.ts';
import { describeErrorCount } from '../../analysis/statistics/operation-counts.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import { exitCodeOfFinding, findingHeadline, runHeadline } from '../cluster-findings.ts';
import { describeNodeExit, hasCrashed } from '../node-exit.ts';
import type { RunResults } from '../record.ts';
import { formatDiagnosisCounts } from './diagnosis.ts';
import { suggestAllowDocumented } from './excuses.ts';
import { describeAudit } from './audit.ts';
import { describeUntestedFailover } from './faults.ts';
import { exitCodeName } from './exit.ts';
import { labelLines, limitLines, type SummaryLine, withPriority } from './fit-lines.ts';
import { describeOptionalCounts, warnOfLateDelivery } from './messages.ts';
import {
  describeFaultsBeforeCrash,
  describeKnownFailures,
  describeLoad,
  formatLogEnd,
  formatProblem,
} from './result.ts';
import { describeEarlyStop } from './run-details.ts';
import { describeStoredStaleness } from './staleness.ts';
import { describeFailurePlace, describeStorageUsage } from './storage.ts';
import { selectSuite } from '../check-result.ts';
import { listCheckResults } from '../check-results.ts';
import { explainRunDiagnosis, viewVerdict } from '../verdicts/index.ts';
import { describeLingeringDamage } from '../lingering-damage.ts';
import type { StalenessSummary } from '../../analysis/staleness/report.ts';
import { describeVisibility } from './visibility.ts';
import { describeLossCheck } from './anomalies.ts';

const LISTED_ITEMS_MAX = 3;
const CRASH_LOG_LINES_MAX = 8;

/** Summarizes the load, the faults and the check. A violation may displace all of these lines. */
export function summarizeMeasurements(run: RunResults): readonly SummaryLine[] {
  const { load, outcome, exits, faults, audit } = run;
  const untested = run.verdict?.valid === false ? undefined : describeUntestedFailover(faults);
  const warnings = [
    ...warnOfLateDelivery(run.statistics),
    ...(load === undefined ? [] : describeLoad(load, run.statistics?.operations.info).slice(1)).map(
      (line) => line.trim(),
    ),
    ...(outcome?.endedEarly && isStopAtLimit(outcome.endedEarly)
      ? [describeEarlyStop(outcome.endedEarly)]
      : []),
    ...exits.filter((exit) => !hasCrashed(exit)).map(describeNodeExit),
    ...describeLingeringDamage(faults),
    ...(outcome?.silentNodes.length
      ? [`final reads got no response from ${outcome.silentNodes.join(', ')}`]
      : []),
  ];
  return [
    ...summarizeOperations(run),
    ...withPriority(7, summarizeFaults(run)),
    ...withPriority(
      run.verdict?.valid === false ? 7 : 2,
      labelLines('storage', ...describeStorageUsage(run)),
    ),
    ...withPriority(2, untested === undefined ? [] : labelLines('note', untested)),
    ...withPriority(
      run.verdict?.valid === false ? 7 : 2,
      labelLines('audit', ...(audit ? describeAudit(audit) : [])),
    ),
    ...withPriority(
      2,
      limitLines(warnings, 2, '').flatMap((line) => labelLines('warning', line)),
    ),
    ...summarizeCheck(run),
  ];
}

function summarizeOperations({ statistics, outcome, faults }: RunResults): readonly SummaryLine[] {
  if (statistics === undefined) return [];
  const { operations, okPerSecond, rows, counts } = statistics;
  const totals = `${operations.ok} ok, ${operations.fail} fail, ${operations.info} info; ${Math.round(okPerSecond)} ok/s`;
  const stop =
    outcome?.endedEarly && !isStopAtLimit(outcome.endedEarly)
      ? `; ${describeEarlyStop(outcome.endedEarly)}`
      : '';
  const latencies = rows
    .filter((row) => row.outcome === 'ok')
    .map(
      ({ f, latency }) => `${f} ${formatDuration(latency.p50Ns)}, ${formatDuration(latency.p99Ns)}`,
    );
  const hasRestart = faults.some(
    (fault) => fault.outcome === 'injected' && fault.effects.includes('may-restart-node'),
  );
  const errors = (counts?.errorKinds ?? []).map((one) => describeErrorCount(one, hasRestart));
  const errorLines = labelLines('errors', ...errors.slice(0, LISTED_ITEMS_MAX));
  return [
    ...withPriority(5, labelLines('operations', totals + stop)),
    ...withPriority(8, latencies.length === 0 ? [] : labelLines('p50, p99', latencies.join(' · '))),
    ...errorLines.map((text, i) => ({ text, priority: i === 0 ? 6 : 9 })),
    ...describeOptionalCounts(statistics).flatMap(({ label, text }) =>
      withPriority(7, labelLines(label, text)),
    ),
    ...withPriority(6, summarizeVisibility(statistics.staleReads)),
    ...describeStoredStaleness(statistics).flatMap(({ headline }) =>
      withPriority(6, labelLines('staleness', headline)),
    ),
  ];
}

function summarizeVisibility(summary: StalenessSummary | undefined): readonly string[] {
  const hasFinding = summary?.rows[0]?.stale || summary?.unserved?.length;
  const [slowest] = hasFinding ? describeVisibility(summary) : [];
  return slowest === undefined ? [] : labelLines('visibility', slowest);
}

function summarizeFaults({ faults, statistics }: RunResults): readonly string[] {
  const injected = faults.filter(({ outcome, isAudit }) => outcome === 'injected' && !isAudit);
  if (injected.length === 0) return [];
  const kinds = [...Map.groupBy(injected, ({ kind }) => kind)].map(
    ([kind, { length }]) => `${length} × ${kind}`,
  );
  const outage = statistics?.unavailability;
  const longest =
    outage &&
    `; longest unavailability ${formatDuration(outage.durationNs)}, from ${formatTimeSinceStart(outage.startNs)}`;
  return labelLines('faults', `${kinds.join(', ')}${longest ?? ''}`);
}

function summarizeCheck({ verdict, outcome }: RunResults): readonly SummaryLine[] {
  if (verdict === undefined) return [];
  const view = viewVerdict(verdict);
  const kept = outcome?.gatesKept.length ?? 0;
  const gates = kept === 0 ? '' : `; ${plural(kept, 'sanity check')} passed`;
  return view.summarize(withPriority(5, labelLines('checked', `${view.subject}${gates}`)));
}

/** Explains the first diagnosis, and names the others. */
export function summarizeViolations(run: RunResults): readonly SummaryLine[] {
  const { diagnoses = [], anomalies = [] } = run.outcome ?? {};
  const [first, ...others] = diagnoses;
  if (first === undefined) return [];
  const titles = others.map((one) => `${one.title} (${formatDiagnosisCounts(one, run)})`);
  const documented = anomalies.flatMap(({ excusedBy, excuse }) =>
    excusedBy === 'promise' ? (excuse ?? []) : [],
  );
  return [
    { text: '', priority: 1 },
    ...explainRunDiagnosis(first, run),
    ...labelLines('also', ...limitLines(titles, 2, '')).map((text, i) => ({
      text,
      priority: 1 + i,
    })),
    ...withPriority(2, labelLines('documented', ...[...new Set(documented)].slice(0, 2))),
    ...withPriority(1, labelLines('hint', ...suggestAllowDocumented(run))),
    ...withPriority(1, labelLines('windows', ...describeLossCheck(run.outcome?.losses))),
  ];
}

/** Lists protocol findings, crashes, failed sanity checks and known failures, the first of each in full. */
export function summarizeProblems(run: RunResults): readonly SummaryLine[] {
  const { exits, faults, outcome } = run;
  const results = listCheckResults(run);
  const crashes = selectSuite(results, 'nodes').map(({ sentence, log }, i) => [
    `NODE CRASHED  ${sentence}`,
    ...(i === 0 && log?.lines.length ? formatLogEnd(log, CRASH_LOG_LINES_MAX) : []),
  ]);
  const gates = selectSuite(results, 'gates', 'failed');
  const linesOf = (text: string): readonly string[] => text.split('\n').slice(0, -1);
  // A violation is a result, whatever else the run failed to test.
  const isProven = run.verdict?.valid === false;
  const names = gates.map(({ name }) => name).join(', ');
  const known = linesOf(describeKnownFailures(outcome?.expectations ?? undefined));
  return [
    ...summarizeList(selectSuite(results, 'protocol').map(formatProblem)),
    ...summarizeList(crashes, exits.filter(hasCrashed).length),
    ...labelLines('place', ...describeFailurePlace(run)).map((text, i) => ({
      text,
      priority: i === 0 ? 0 : 2,
    })),
    ...withPriority(3, linesOf(describeFaultsBeforeCrash(exits, faults))),
    ...(isProven && names !== ''
      ? withPriority(4, labelLines('warning', `failed sanity checks: ${names} (--verbose)`))
      : summarizeList(gates.map(formatProblem))),
    ...withPriority(1, limitLines(known, LISTED_ITEMS_MAX)),
  ];
}

/** @param entries - each a headline with its details */
function summarizeList(
  entries: readonly (readonly string[])[],
  count = entries.length,
): readonly SummaryLine[] {
  const more = Math.max(0, count - LISTED_ITEMS_MAX);
  return [
    ...entries
      .slice(0, LISTED_ITEMS_MAX)
      .flatMap((lines, i) =>
        lines.map((text, row) => ({ text, priority: i > 0 ? 3 : Math.min(row, 2) })),
      ),
    ...withPriority(3, more === 0 ? [] : [`  … and ${more} more (--verbose)`]),
  ];
}

/**
 * Returns the last lines of a run's output: the verdict on the history, and then the reason why the
 * run failed, if the history is not that reason.
 */
export function formatVerdictLines(run: RunResults, exit: number | undefined): readonly string[] {
  const { verdict } = run;
  const ofHistory = verdict === undefined ? 'NO VERDICT' : viewVerdict(verdict).headline;
  const ofRun = runHeadline(run);
  if (ofRun !== ofHistory) return [ofHistory, ofRun];
  if (exit === undefined) return [ofHistory, 'RUN DID NOT FINISH'];
  const isOfHistory = exit <= EXIT.unknown || verdict === undefined || verdict.completed === 0;
  if (isOfHistory) return [ofHistory];
  const cause = run.findings.find((one) => exitCodeOfFinding(one) === exit);
  return [ofHistory, cause ? findingHeadline(cause) : exitCodeName(exit).toUpperCase()];
}
