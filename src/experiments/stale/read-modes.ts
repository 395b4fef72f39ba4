import { exitCodeName, readRunRecord, type LoadedRunDirectory } from '../../report/index.ts';
import { cachedRunStaleness } from '../../report/run-staleness.ts';
import { formatStaleness, formatStaleShare, listCaveats } from '../../report/text/stale-reads.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatProgram } from '../../results/program.ts';
import { isStalenessMeasurable } from '../../analysis/staleness/files/run-staleness.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import { formatTable } from '../../report/text/table.ts';
import { INTERRUPT_MESSAGE } from '../compare/live.ts';
import { EXIT, type ExitCode, interruptExit } from '../../lib/exit-codes.ts';
import { exitCodeOf, usageError } from '../../lib/failure-message.ts';
import { requireOneOf } from '../../plan/flags/flag-values.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { type RunOutcome, decideOutcome, listInterruptFailures } from '../outcome/outcome.ts';
import { outcomeLines, outcomeText } from '../outcome/render.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { type PerformRunFunction, performRun, resolveRunFlags } from '../run/run.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import { publishStaleReport } from './save.ts';
import { type MeasuredHistory, STALE_REPORTS_DIRECTORY, toMeasuredHistory } from './stored.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import { createUniqueDirectory } from '../../results/run-dir.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  sendStart,
  wrapped,
  nestControl,
} from '../control.ts';
import {
  type GivenOptions,
  listOptionsIn,
  pickOptions,
  omitOptions,
  type RunFlags,
} from '../../lib/options/values.ts';
import { randomSeed } from '../../plan/inputs.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';
import { makeMeasuringView } from '../run/view.ts';
import { listSubjectLines } from '../../report/subject-facts.ts';
import type { Manifest } from '../../results/manifest.ts';

interface ReadModesFlags extends Omit<RunFlags, 'values' | 'readMode'> {
  readonly readModes: string;
  readonly values?: unknown;
}

/** The staleness and performance of one read mode. Times are in nanoseconds; null is unmeasured. */
export interface ReadModeResult {
  readonly readMode: string;
  readonly exit: ExitCode;
  readonly directory: string | null;
  readonly reads: number;
  readonly stale: number;
  readonly corrupt: number;
  readonly staleP99Ns: number | null;
  readonly staleMaxNs: number | null;
  readonly readP50Ns: number | null;
  readonly readP99Ns: number | null;
  /** The share of reads that succeeded, from 0 to 1. */
  readonly readOkRatio: number | null;
  readonly okPerSecond: number | null;
  /** The longest interval in which no operation succeeded. */
  readonly unavailableNs: number | null;
}

/**
 * Runs a store once per read mode, with the same load and faults, and reports one table.
 *
 * @param given - the options that the user has set, which each run records
 * @returns the worst exit code of the runs. A violation that the read mode allows is excused
 */
export async function compareReadModes(
  flags: ReadModesFlags,
  given: GivenOptions,
  control: ExperimentControl,
  perform: PerformRunFunction = performRun,
): Promise<ExperimentResult> {
  const seed = flags.seed ?? randomSeed();
  const shared = omitOptions(pickOptions(given, listOptionsIn('stale')), ['json']);
  const modes = await selectReadModes(flags);
  const results: ReadModeResult[] = [];
  const startedAt = new Date().toISOString();
  const histories: MeasuredHistory[] = [];
  const runs: RunOutcome[] = [];
  const caveats: string[] = [];
  const manifests: Manifest[] = [];
  const location = {
    resultsDir: flags.resultsDir,
    seed,
    suite: STALE_REPORTS_DIRECTORY,
    startedAt: new Date(startedAt),
  };
  let folder: string | undefined;
  sendStart(control, INTERRUPT_MESSAGE);
  for (const [i, readMode] of modes.entries()) {
    if (control.signal.aborted) break;
    sendNote(control, `\n--read-mode ${readMode}, ${i + 1} of ${modes.length}\n`);
    const subject = `read mode ${readMode}`;
    let why: string | undefined;
    const { exit, directory } = await perform(
      {
        options: { ...shared, readMode, seed, absentKeys: false },
        hooks: { view: makeMeasuringView(control) },
      },
      nestControl(control),
    ).catch((error: unknown) => {
      // An error in a later run must not mask the violation of an earlier one.
      if (i === 0 || flags.dryRun === true) throw error;
      control.onEvent({ type: 'error', error });
      why = `${toRunError(error).code} ${toRunError(error).what}`;
      return { exit: exitCodeOf(error), directory: undefined };
    });
    if (flags.dryRun === true) continue;
    const record = directory === undefined ? undefined : await readRunRecord(directory);
    results.push(await summarizeReadMode(readMode, exit, record));
    const staleness = record && (await cachedRunStaleness(record)).staleness;
    if (staleness !== undefined) histories.push(toMeasuredHistory(staleness, directory ?? null));
    if (staleness !== undefined)
      caveats.push(...listCaveats(staleness).map((text) => `${subject}: ${text}`));
    const summary = record && (await summarizeRun(record, { honorsPromise: true, exit }));
    runs.push({ subject, directory, exit, why, ...summary });
    if (record?.manifest !== undefined) manifests.push(record.manifest);
    if (flags.html === false) continue;
    // Saving the report tries again, and prints the error.
    folder ??= await createUniqueDirectory(location).catch(() => undefined);
    if (folder !== undefined) await markUnfinished(folder, 'stale-reads', decideOutcome(runs));
  }
  if (flags.dryRun === true) return { exit: EXIT.pass };
  const outcome = decideOutcome(runs, listInterruptFailures(interruptExit(control.signal)));
  const comparison = buildReadModeTable(results);
  const tested = new Set(manifests.flatMap(listSubjectLines));
  const rtt = manifests[0]?.rtt;
  const lines = [...formatTable(comparison), ...caveats, ...tested];
  const json = {
    schema: 1,
    seed,
    ...outcome,
    programs: [...new Set(manifests.map(formatProgram))],
    ...(rtt && { rtt }),
    readModes: results,
  };
  sendResult(control, json, wrapped(`${lines.join('\n')}\n${outcomeText(outcome)}`));
  const shares = comparison.slice(1).map(([mode, share]) => `${mode} ${share}`);
  await publishStaleReport(control, {
    outcome,
    location: flags.html === false ? undefined : (folder ?? location),
    report: {
      schema: 1,
      startedAt,
      subject: plural(results.length, 'read mode'),
      summary: `Share of stale reads: ${shares.join(', ')}`,
      notes: [...tested, ...caveats, ...outcomeLines(outcome)],
      comparison,
      histories,
    },
  });
  sendNote(control, `\nexit ${outcome.exit} (${exitCodeName(outcome.exit)})   all read modes\n`);
  return { exit: outcome.exit, json };
}

/** @throws UserError (`usage`) for invalid run options, or if staleness cannot be measured */
async function selectReadModes(flags: ReadModesFlags): Promise<readonly string[]> {
  if (flags.threshold.length > 0) {
    throw usageError({
      code: 'GONG-E293',
      what: '--threshold cannot be used with --read-modes',
      why: 'the read modes give different guarantees, so one threshold cannot apply to all of them',
      fix: "test one mode: gong run --read-mode MODE --threshold 'staleness(max) < 200ms'",
    });
  }
  const { values: _values, ...options } = flags;
  const {
    system: { target },
    workloads: [{ workload }],
  } = await planSoleWorkload(resolveRunFlags({ options }));
  if (!isStalenessMeasurable(workload)) {
    throw usageError({
      code: 'GONG-E290',
      what: `cannot measure read staleness for the workload ${workload.name}`,
      why: `staleness is defined only for registers, and the workload uses the model ${workload.model}`,
      fix: 'use --workload register, kv or staleness',
    });
  }
  const named = flags.readModes.split(',').map((mode) => mode.trim());
  if (named.join() === 'all') return target.readModes;
  for (const mode of named) requireOneOf('--read-modes', mode, ['all', ...target.readModes]);
  return [...new Set(named)];
}

async function summarizeReadMode(
  readMode: string,
  exit: ExitCode,
  record: LoadedRunDirectory | undefined,
): Promise<ReadModeResult> {
  const staleness = record && (await cachedRunStaleness(record)).staleness;
  const { statistics } = record ?? {};
  const [all] = staleness?.rows ?? [];
  const rows = (statistics?.rows ?? []).filter(({ f }) => f === 'read' || f === 'get');
  const latency = new LatencyHistogram();
  let [ok, attempted] = [0, 0];
  for (const { outcome, histogram, latency: summary } of rows) {
    attempted += summary.count;
    if (outcome !== 'ok') continue;
    ok += summary.count;
    latency.merge(LatencyHistogram.decode(histogram));
  }
  const { p50Ns, p99Ns } = latency.summary();
  return {
    readMode,
    exit,
    directory: record?.paths.root ?? null,
    reads: all?.reads ?? 0,
    stale: all?.stale ?? 0,
    corrupt: staleness?.corrupt.length ?? 0,
    staleP99Ns: all?.p99Ns ?? null,
    staleMaxNs: all?.maxNs ?? null,
    readP50Ns: ok === 0 ? null : p50Ns,
    readP99Ns: ok === 0 ? null : p99Ns,
    readOkRatio: attempted === 0 ? null : ok / attempted,
    okPerSecond: statistics?.okPerSecond ?? null,
    unavailableNs: statistics?.unavailability.durationNs ?? null,
  };
}

const TABLE_HEADER = [
  'read mode',
  'stale reads',
  'stale p99',
  'max',
  'read p50',
  'p99',
  'reads ok',
  'ok/s',
  'longest outage',
] as const;

function buildReadModeTable(results: readonly ReadModeResult[]): readonly (readonly string[])[] {
  const rows = results.map((result) => {
    const { readMode, reads, corrupt, readOkRatio, okPerSecond, unavailableNs } = result;
    const time = (ns: number | null): string => (ns === null ? '-' : formatStaleness(ns));
    return [
      readMode,
      reads === 0
        ? '-'
        : `${formatStaleShare(result)}${corrupt === 0 ? '' : `, ${corrupt} CORRUPT`}`,
      time(result.staleP99Ns),
      time(result.staleMaxNs),
      time(result.readP50Ns),
      time(result.readP99Ns),
      readOkRatio === null ? '-' : formatPercent(readOkRatio, 1),
      okPerSecond === null ? '-' : okPerSecond.toFixed(0),
      unavailableNs === null ? '-' : formatDuration(unavailableNs),
    ];
  });
  return [TABLE_HEADER, ...rows];
}
