import { markVacuousVerdictUnknown } from '../../results/nothing-proved.ts';
import type {
  DefectSearchResult,
  SearchResult,
  Scenario,
  ScenarioResult,
  FailingRunSize,
  ShrinkResult,
} from './index.ts';
import { formatDuration, formatTimeSinceStart, SECOND } from '../../lib/duration.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import { formatTable } from '../../report/text/table.ts';
import type { Defect } from '../../raft/defects/index.ts';
import type { AvailabilityStats } from '../liveness/availability.ts';
import type { Violation } from '../violation.ts';
import { countInvocations } from './memory-history.ts';
import { measureFailingRunSize } from './shrink/shrink.ts';

/** A failure and the paths of its files. A path is null if the file could not be written. */
export interface FailureReport {
  readonly violation: Violation;
  /** The command that reproduces the failure. */
  readonly again: string;
  readonly directory: string | null;
  readonly schedule: string | null;
  readonly shrunk:
    | {
        readonly file: string;
        readonly again: string;
        readonly before: FailingRunSize;
        readonly after: FailingRunSize;
        readonly tried: number;
      }
    | undefined;
  readonly trace: string | null;
  readonly history: string | null;
}

type SeedOrSchedule = { readonly seed: string } | { readonly schedule: string };

const nameOf = (name: SeedOrSchedule): string =>
  'seed' in name ? `seed ${name.seed}` : name.schedule;

export function describeRun(
  name: SeedOrSchedule,
  scenario: Scenario,
  run: ScenarioResult,
  traceFile: string | undefined,
): string {
  const { violation, verdict } = run;
  const lines = [
    `${nameOf(name)}  ${formatRunSizeAndDuration(measureFailingRunSize(scenario, run))} simulated`,
  ];
  if (traceFile !== undefined) lines.push(`trace  ${traceFile}`);
  if (violation === undefined) {
    const undecided = verdict?.undecided.length ?? 0;
    lines.push(
      undecided > 0
        ? `UNKNOWN  no invariant was violated, but the history check gave up on ${plural(undecided, 'key')}`
        : 'NOTHING BROKEN  every invariant held, and the history is linearizable',
    );
  }
  return `${lines.join('\n')}\n`;
}

export function formatInterruptedRun(name: SeedOrSchedule): string {
  return `${nameOf(name)}  NOTHING PROVED  the run was interrupted\n`;
}

export function describeViolation(violation: FailureReport['violation']): string {
  const lines = [
    `BROKEN  ${violation.invariant} (${violation.section})`,
    `  ${violation.sentence}`,
    `  at ${formatTimeSinceStart(violation.atNs)} of simulated time`,
  ];
  return `${lines.join('\n')}\n`;
}

/** Formats the files of a violation and the commands that reproduce it. */
export function describeFailure(report: FailureReport): string {
  const { again, shrunk, trace, history, schedule } = report;
  const lines = [`reproduce ${again}`];
  if (shrunk !== undefined) {
    lines.push(
      `shrunk    ${formatRunSizeAndDuration(shrunk.before)}`,
      `       to ${formatRunSizeAndDuration(shrunk.after)}, in ${shrunk.tried} runs`,
      `          ${shrunk.again}`,
    );
  }
  if (shrunk === undefined && schedule !== null) lines.push(`schedule  ${schedule}`);
  if (trace !== null) lines.push(`trace     ${trace}`);
  if (history !== null) lines.push(`history   ${history}`);
  return `${lines.join('\n')}\n`;
}

function formatRunSizeAndDuration(size: FailingRunSize): string {
  const { nodes, simulatedNs } = size;
  return `${plural(nodes, 'node')}, ${formatFaultOpEventCounts(size)}, ${formatDuration(simulatedNs)}`;
}

/** The most counter names to print. The JSON output lists all of them. */
const COUNTER_NAMES_SHOWN_MAX = 8;

function describeCoverage({ coverage }: SearchResult, zero: readonly string[]): string {
  const counters = Object.keys(coverage).length;
  if (zero.length === 0) return `coverage  all ${counters} counters were reached`;
  const more = zero.length - COUNTER_NAMES_SHOWN_MAX;
  const names =
    zero.slice(0, COUNTER_NAMES_SHOWN_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
  return `coverage  ${counters - zero.length} of ${counters} counters were reached; missing: ${names}`;
}

/**
 * Formats the summary of a seed search.
 *
 * @param options - `zero`: the counters that no seed reached; `isLarge`: whether the search was
 *   large enough for that to be a failure; `corpus`: the number of corpus scenarios that ran first
 */
export function describeSearch(
  result: SearchResult,
  options: { readonly zero: readonly string[]; readonly isLarge: boolean; readonly corpus: number },
): string {
  const { zero, isLarge, corpus } = options;
  const { ran, simulatedNs, wallNs, cpuNs, operations, events, undecided, liveness } = result;
  const seconds = Math.round(simulatedNs / SECOND);
  const isClean = result.firstFailure === undefined && ran > 0;
  const lines = [
    `${ran} seeds  ${seconds} s simulated in ${formatDuration(wallNs)}, ` +
      `${Math.round(simulatedNs / Math.max(1, cpuNs))} per CPU second; ` +
      `${operations} operations, ${events} events`,
  ];
  if (corpus > 0) lines.push(`corpus  ${corpus} regression scenarios passed first`);
  if (isClean) {
    const failed = liveness.failedRequests / Math.max(1, liveness.requests);
    lines.push(
      `liveness  ${liveness.elections} elections, ${liveness.needlessElections} of them ` +
        `needless; ${formatPercent(failed, 1)} of requests failed; at most ` +
        `${formatDuration(liveness.leaderlessNsMax)} without a leader while a quorum was ` +
        'connected',
      describeCoverage(result, zero),
    );
  }
  if (undecided > 0)
    lines.push(`UNKNOWN  the history check gave up on ${plural(undecided, 'key')}`);
  if (result.isInterrupted) lines.push('interrupted: unfinished seeds are not counted');
  if (ran === 0) lines.push('NOTHING PROVED  no seed finished');
  else if (isClean && isLarge && zero.length > 0) {
    lines.push(`NOTHING PROVED  about these situations, which no seed reached: ${zero.join(', ')}`);
  } else if (isClean) {
    lines.push('NOTHING BROKEN  every invariant held, and every decided history is linearizable');
  }
  return `${lines.join('\n')}\n`;
}

/** The result of searching for one planted bug. */
export interface DefectSearchSummary {
  readonly defect: string;
  readonly source: string;
  readonly clientSees: string;
  /** The violated invariant, or null if the bug was not found. */
  readonly invariant: string | null;
  readonly seed: string | null;
  /** The `--sim-time` that reproduces the failure with `seed`. */
  readonly simTimeNs: number | null;
  readonly seeds: number;
  readonly simulatedNs: number;
  readonly wallNs: number;
  /** The size of the failing run before and after shrinking. Null if it was not shrunk. */
  readonly before: FailingRunSize | null;
  readonly after: FailingRunSize | null;
}

export function summarizeDefectSearch(
  defect: Defect,
  searched: DefectSearchResult,
  shrunk: ShrinkResult | undefined,
): DefectSearchSummary {
  const { found, seeds, simulatedNs, wallNs } = searched;
  return {
    defect: defect.name,
    source: defect.source,
    clientSees: defect.clientSees,
    invariant: found?.violation.invariant ?? null,
    seed: found?.seed ?? null,
    simTimeNs: found?.scenario.durationNs ?? null,
    seeds,
    simulatedNs,
    wallNs,
    before: shrunk?.before ?? null,
    after: shrunk?.after ?? null,
  };
}

/** Formats a size as `2 faults, 5 operations, 318 events`. */
function formatFaultOpEventCounts({ faults, operations, events }: FailingRunSize): string {
  return `${plural(faults, 'fault')}, ${plural(operations, 'operation')}, ${plural(events, 'event')}`;
}

/** Formats a table of the planted bugs, with the invariant that found each and the search cost. */
export function formatDefectsTable(found: readonly DefectSearchSummary[]): string {
  const rows = [
    ['DEFECT', 'FOUND BY', 'SEED', 'SEEDS', 'SIMULATED', 'WALL', 'SHRUNK TO', 'SOURCE'],
    ...found.map((one) => [
      one.defect,
      one.invariant ?? 'NOT FOUND',
      one.seed ?? '-',
      String(one.seeds),
      formatDuration(one.simulatedNs),
      formatDuration(one.wallNs),
      one.after === null ? '-' : formatFaultOpEventCounts(one.after),
      one.source,
    ]),
  ];
  return `${formatTable(rows).join('\n')}\n`;
}

/** The output of `gong sim --seeds … --json`. Durations are in nanoseconds. */
export interface SearchJson {
  readonly schema: 1;
  readonly seeds: number;
  readonly simulatedNs: number;
  readonly wallNs: number;
  readonly cpuNs: number;
  readonly operations: number;
  readonly events: number;
  readonly undecided: number;
  readonly interrupted: boolean;
  readonly liveness: AvailabilityStats;
  readonly coverage: Readonly<Record<string, number>>;
  /** The reachable coverage counters that stayed at zero. */
  readonly neverMet: readonly string[];
  /** A hash of all histories, identical for any thread count. */
  readonly digest: string;
  readonly failure: FailureJson | null;
}

export interface FailureJson extends Omit<FailureReport, 'shrunk'> {
  readonly seed: string | null;
  readonly shrunk: FailureReport['shrunk'] | null;
}

export function buildSearchJson(
  result: SearchResult,
  zero: readonly string[],
  report: FailureReport | undefined,
): SearchJson {
  const { ran, simulatedNs, wallNs, cpuNs, operations, events, undecided, coverage } = result;
  return {
    schema: 1,
    seeds: ran,
    simulatedNs,
    wallNs,
    cpuNs,
    operations,
    events,
    undecided,
    interrupted: result.isInterrupted,
    liveness: result.liveness,
    coverage,
    neverMet: zero,
    digest: result.digest,
    failure: failureJson(report, result.firstFailure?.seed ?? null),
  };
}

/** Returns the JSON output for a failed corpus scenario, in which case no seed has run. */
export function corpusFailureJson(
  report: FailureReport,
): Pick<SearchJson, 'schema' | 'seeds' | 'failure'> {
  return { schema: 1, seeds: 0, failure: failureJson(report, null) };
}

function failureJson(report: FailureReport | undefined, seed: string | null): FailureJson | null {
  if (report === undefined) return null;
  return { ...report, seed, shrunk: report.shrunk ?? null };
}

/** The output of `gong sim --seed … --json`. */
export interface SingleRunJsonReport {
  readonly schema: 1;
  readonly seed: string | null;
  readonly schedule: string | null;
  readonly simulatedNs: number;
  readonly events: number;
  readonly operations: number;
  readonly valid: boolean | 'unknown' | null;
  readonly coverage: Readonly<Record<string, number>>;
  readonly interrupted: boolean;
  readonly failure: FailureJson | null;
}

export function buildInterruptedRunJson(
  name: SeedOrSchedule,
): Pick<SingleRunJsonReport, 'schema' | 'seed' | 'schedule' | 'valid' | 'interrupted' | 'failure'> {
  const { seed, schedule } = seedAndScheduleFields(name);
  return { schema: 1, seed, schedule, valid: null, interrupted: true, failure: null };
}

function seedAndScheduleFields(
  name: SeedOrSchedule,
): Pick<SingleRunJsonReport, 'seed' | 'schedule'> {
  return 'seed' in name
    ? { seed: name.seed, schedule: null }
    : { seed: null, schedule: name.schedule };
}

export function buildRunJson(
  name: SeedOrSchedule,
  run: ScenarioResult,
  report: FailureReport | undefined,
): SingleRunJsonReport {
  const { seed, schedule } = seedAndScheduleFields(name);
  const completed = run.history.filter(({ type }) => type === 'ok').length;
  return {
    schema: 1,
    seed,
    schedule,
    simulatedNs: run.simulatedNs,
    events: run.events,
    operations: countInvocations(run.history),
    valid: markVacuousVerdictUnknown({ valid: run.verdict?.valid ?? null, completed }).valid,
    coverage: run.coverage,
    interrupted: false,
    failure: failureJson(report, seed),
  };
}
