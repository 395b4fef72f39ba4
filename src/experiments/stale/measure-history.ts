import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { formatFieldName } from '../../../checker/startup.ts';
import { findHistory } from '../../analysis/histories/find-history.ts';
import { ambiguousTimeError } from '../../analysis/histories/time-meaning.ts';
import { loadOperations } from '../../analysis/judge/analyze.ts';
import type { LoadedOperations } from '../../analysis/judge/load-operations.ts';
import {
  findRegisterModel,
  reportStaleness,
} from '../../analysis/staleness/files/report-staleness.ts';
import { readRunContext } from '../../analysis/staleness/files/run-staleness.ts';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import { formatDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { formatStalenessSummary } from '../../report/text/stale-reads.ts';
import type { Manifest } from '../../results/manifest.ts';
import { type HistoryLocation, locateHistory } from '../history/locate.ts';
import { type HistoryReadFlags, parseReadFlags } from '../history/read-flags.ts';
import { requireTimeUnit } from './reading-notes.ts';

interface HistoryStalenessResult {
  readonly staleness: StalenessReport;
  /** Undefined unless the history belongs to a run. */
  readonly manifest: Manifest | undefined;
  /** The run directory. Undefined for a plain history file or an archive. */
  readonly directory: string | undefined;
  /** The remarks of its history include those on the measurement. */
  readonly loaded: LoadedOperations;
}

interface MeasurementFlags extends HistoryReadFlags {
  readonly model?: string;
  readonly merge?: boolean;
  readonly threshold: readonly string[];
}

type ThresholdJudge = (staleness: StalenessReport) => readonly ThresholdResult[];

const MERGED_CLOCKS_NOTE =
  'the clocks of all logs are assumed to be synchronized, so the ages include their offsets';

/**
 * Loads a history file, a run directory or the logs of `--merge`, and measures the staleness of
 * the reads.
 *
 * @throws UserError (`usage`) as `gong check` does; GONG-E290 if the model is no register or set;
 *   GONG-E291 for several files without `--merge`
 */
export async function measureHistoryFile(
  files: readonly string[],
  flags: MeasurementFlags,
  judge: ThresholdJudge,
): Promise<HistoryStalenessResult> {
  const file = files.join(' + ');
  const isSeveral = files.length > 1;
  if (isSeveral && flags.merge !== true) throw severalFilesError(files);
  const reading = await parseReadFlags(flags);
  const located: HistoryLocation = isSeveral ? { path: file } : await locateHistory(file, flags);
  const { path: name, manifestPath, manifest, run } = located;
  const found = isSeveral ? await Promise.all(files.map(findHistory)) : [located];
  const directory =
    manifestPath !== undefined && existsSync(manifestPath) ? dirname(manifestPath) : undefined;
  const loaded = await loadOperations({
    name,
    paths: found.map(({ path }) => path),
    isMerged: flags.merge,
    // `eventual-set` accepts the stale reads that are to be measured, so use its strict version.
    model: (flags.model ?? run?.model) === 'eventual-set' ? 'set' : flags.model,
    reading,
    run,
    // `gong stale` has no --budget option.
    budgetNs: Infinity,
    memoryBytesMax: Infinity,
  });
  if (typeof loaded === 'string') throw notMeasurableError(file, loaded);
  requireTimeUnit(loaded, flags.threshold);
  const { history, model: checked } = loaded.modelled;
  const model = checked.name === 'set' ? checked : findRegisterModel(checked);
  if (model === undefined) throw notMeasurableError(file, checked.name);
  const context = await readRunContext(directory && join(directory, 'cluster.jsonl'), manifest);
  const measure = ({ modelled }: LoadedOperations): StalenessReport =>
    reportStaleness(modelled.history, model, { ...context, firstStates: reading.firstStates });
  const staleness = measure(loaded);
  const { assumedStart: field = '', roundingNs = 0 } = history.fields?.durations ?? {};
  const remarks = [
    ...history.remarks,
    ...(loaded.asEnd === undefined
      ? []
      : [compareTimeMeanings({ name, field }, [staleness, measure(loaded.asEnd)], judge)]),
    ...describeRounding(staleness, roundingNs),
    ...(isSeveral ? [MERGED_CLOCKS_NOTE] : []),
  ];
  const modelled = { ...loaded.modelled, history: { ...history, remarks } };
  return { staleness, manifest, directory, loaded: { ...loaded, modelled } };
}

/**
 * Returns a note with the result of the second reading of a time beside a duration.
 *
 * @throws UserError GONG-E637 if the readings disagree about a threshold or about any stale read
 */
function compareTimeMeanings(
  time: Parameters<typeof ambiguousTimeError>[0],
  [asStart, asEnd]: readonly [StalenessReport, StalenessReport],
  judge: ThresholdJudge,
): string {
  const describe = (report: StalenessReport): string =>
    [
      formatStalenessSummary(report).headline,
      ...judge(report).map(({ text, kept }) => `${text} ${kept ? 'holds' : 'fails'}`),
    ].join('; ');
  const listFindings = (report: StalenessReport): string =>
    [
      report.stale.length > 0,
      report.corrupt.length > 0,
      ...Object.values(report.guarantees).map(({ broken }) => broken > 0),
      ...judge(report).map(({ kept }) => kept),
    ].join();
  const name = formatFieldName(time.field);
  const ifEnd = `if ${name} is the end, ${describe(asEnd)}`;
  if (listFindings(asStart) === listFindings(asEnd)) return ifEnd;
  const broken = (report: StalenessReport): string =>
    Object.values(report.guarantees).some((each) => each.broken > 0)
      ? '; a session guarantee is violated'
      : '';
  throw ambiguousTimeError(
    time,
    `if ${name} is the start, ${describe(asStart)}${broken(asStart)}; but ${ifEnd}${broken(asEnd)}`,
  );
}

/** The sum of a rounded time and a rounded duration may be earlier than the real end. */
function describeRounding({ stale }: StalenessReport, roundingNs: number): readonly string[] {
  const doubtful = stale.ages.filter(({ lateNs }) => (lateNs ?? Infinity) <= roundingNs).length;
  if (doubtful === 0 || roundingNs === 0) return [];
  return [
    `the times or durations are rounded to ${formatDuration(roundingNs)}, so the reads that are stale by no more than that (${doubtful}) may have been fresh`,
  ];
}

function severalFilesError(files: readonly string[]): UserError {
  return usageError({
    code: 'GONG-E291',
    what: `gong stale measures one history, but got ${files.length} files`,
    why: 'the files may be separate histories, or the logs of the clients of one history',
    fix: 'pass --merge to combine them, or measure each file separately',
  });
}

function notMeasurableError(file: string, model: string): UserError {
  return usageError({
    code: 'GONG-E290',
    what: `cannot measure read staleness in ${file}`,
    why: `staleness is defined only for registers and sets, and the history uses the model ${model}`,
    fix: 'use the register, kv, set or staleness workload, or check this history with gong check',
  });
}
