import { evaluateStaleness } from '../../analysis/thresholds/staleness-threshold.ts';
import { parseThreshold, STALENESS_STATISTICS } from '../../analysis/thresholds/threshold.ts';
import { exitCodeOfThreshold, describeThreshold } from '../../report/thresholds.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { HistoryReadFlags } from '../history/read-flags.ts';
import { formatFieldUsage, toFieldsJson } from '../history/field-usage.ts';
import { measureHistoryFile } from './measure-history.ts';
import { collectReadingNotes } from './reading-notes.ts';
import { usageError } from '../../lib/failure-message.ts';
import {
  buildStalenessJson,
  formatStaleness,
  hasMeasuredReads,
  joinResultLines,
  publishStaleness,
} from './publish.ts';
import type { PerformRunFunction } from '../run/run.ts';
import { isStalenessMeasurable } from '../../analysis/staleness/files/run-staleness.ts';
import { listWorkloadDirectories } from '../../results/workloads.ts';
import { locateHistory } from '../history/locate.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  nestControl,
  wrapped,
  waitFor,
} from '../control.ts';
import {
  type GivenOptions,
  listOptionsAffecting,
  type RunFlags,
} from '../../lib/options/values.ts';
import { decideOutcome, provedNothingReason } from '../outcome/outcome.ts';
import { outcomeMarkdown } from '../outcome/render.ts';
import { demoteHeadings } from '../../report/markdown.ts';
import { plural } from '../../lib/text.ts';
import type { PublishedStaleReport } from './save.ts';

/** The parsed options of `gong stale`, including those inherited from `gong run`. */
export interface StaleFlags extends HistoryReadFlags, Omit<RunFlags, 'values' | 'readMode'> {
  readonly model?: string;
  readonly csv?: string;
  /** Treats all files as logs of one history. */
  readonly merge?: boolean;
  /** Comma-separated read modes, or `all`. */
  readonly readModes?: string;
}

/**
 * Implements `gong stale`: probes a store, measures read staleness in a history, or compares read modes.
 *
 * @returns for a history: 0 even if reads were stale, 3 if a threshold failed, 5 if no read could
 *   be measured or a threshold is not proven, and never 1, because only `gong check` reports violations
 */
export async function runStaleCommand(
  files: readonly string[],
  flags: StaleFlags,
  given: GivenOptions,
  control: ExperimentControl,
  perform?: PerformRunFunction,
): Promise<ExperimentResult> {
  const { readModes } = flags;
  const file = files.length === 0 ? undefined : files.join(' + ');
  if (file !== undefined && readModes === undefined)
    return (
      (await reportWorkloadsStaleness(file, flags, control)) ??
      reportFileStaleness(files, flags, control)
    );
  if (file === undefined && readModes !== undefined && given.readMode === undefined) {
    const { compareReadModes } = await import('./read-modes.ts');
    return compareReadModes({ ...flags, readModes }, given, control, perform);
  }
  if (file === undefined && readModes === undefined && namesStore(given)) {
    const { runProbe } = await import('./probe.ts');
    return runProbe(flags, given, control, perform);
  }
  const other = file === undefined ? '--read-mode' : `the history ${file}`;
  throw usageError({
    code: 'GONG-E291',
    what:
      readModes === undefined
        ? 'gong stale needs a target, a history file or --read-modes'
        : `--read-modes cannot be used with ${other}`,
    why: 'gong stale probes a store, measures a recorded history, or runs a store in several read modes',
    fix: 'for example gong stale --target postgres --endpoints env:WRITER_URL,env:READER_URL, or gong stale results/latest',
  });
}

function namesStore(given: GivenOptions): boolean {
  return [...listOptionsAffecting('store'), 'readMode' as const].some(
    (name) => [given[name] ?? []].flat().length > 0,
  );
}

/** Measures each workload of a run that allows it. Returns undefined without several workloads. */
async function reportWorkloadsStaleness(
  file: string,
  flags: StaleFlags,
  control: ExperimentControl,
): Promise<ExperimentResult | undefined> {
  // These options apply to one history.
  if ((flags.csv ?? flags.model) !== undefined) return undefined;
  const results: FileStaleness[] = [];
  const skipped: string[] = [];
  for (const { directory } of listWorkloadDirectories(file) ?? []) {
    const { manifest } = await locateHistory(directory, flags);
    if (manifest !== undefined && isStalenessMeasurable(manifest))
      results.push(await reportFileStaleness([directory], flags, nestControl(control)));
    else {
      const note = `${directory}: the staleness of this workload cannot be measured`;
      skipped.push(note);
      sendNote(control, `${note}\n`);
    }
  }
  if (results.length === 0) return undefined;
  const json = { file, workloads: results.map((one) => one.json) };
  sendResult(control, json);
  const outcome = decideOutcome(
    [],
    results.flatMap((one) => one.outcome.reasons),
  );
  const headline = `stale reads of ${plural(results.length, 'workload')}`;
  const parts = results.map(({ markdown }) => demoteHeadings(markdown));
  const { publishResult } = await import('../outcome/publish.ts');
  await publishResult(control, {
    outcome,
    markdown: () => [outcomeMarkdown(headline, outcome, skipped), ...parts].join('\n'),
    isSavingOptional: true,
  });
  return { exit: outcome.exit, json };
}

type FileStaleness = ExperimentResult & PublishedStaleReport;

async function reportFileStaleness(
  files: readonly string[],
  flags: StaleFlags,
  control: ExperimentControl,
): Promise<FileStaleness> {
  const file = files.join(' + ');
  const judge = parseStalenessThresholds(flags.threshold);
  const { staleness, manifest, directory, loaded } = await waitFor(
    control,
    `measuring the reads of ${file}`,
    measureHistoryFile(files, flags, judge),
  );
  const thresholds = judge(staleness);
  const notes = collectReadingNotes(loaded, thresholds);
  const { fields } = loaded.modelled.history;
  if (flags.verbose === true) sendNote(control, formatFieldUsage(file, fields));
  const plantedBug = manifest?.plantedBug;
  if (plantedBug !== undefined) sendNote(control, `${file}: ${describePlantedBug(plantedBug)}\n`);
  for (const note of notes) sendNote(control, `${note}\n`);
  const isForeign = manifest === undefined && flags.initial === undefined;
  if (isForeign && staleness.corrupt.some(({ why }) => why === 'never-written')) {
    sendNote(
      control,
      'if keys had values before the history began, pass --initial VALUE or --initial unknown\n',
    );
  }
  const json = {
    file,
    plantedBug: plantedBug ?? null,
    ...buildStalenessJson(staleness),
    thresholds,
    remarks: notes,
    ...toFieldsJson(fields),
  };
  sendResult(
    control,
    json,
    wrapped(joinResultLines([file, ...formatStaleness(staleness)], thresholds)),
  );
  const isMeasured = hasMeasuredReads(staleness);
  const reasons = isMeasured
    ? thresholds.map((one) => ({
        exit: exitCodeOfThreshold(one),
        subject: file,
        text: `threshold ${describeThreshold(one)}`,
      }))
    : [provedNothingReason(`no read in ${file} could be measured`)];
  const outcome = decideOutcome([], reasons);
  const published = await publishStaleness(
    { files, staleness, thresholds, notes, outcome, manifest, directory },
    flags,
    control,
  );
  if (!isMeasured) sendNote(control, formatNoMeasuredReadsError(file));
  return { ...published, exit: published.outcome.exit, json };
}

/** @throws UserError (`usage`, GONG-E171) for a threshold that is not about staleness */
function parseStalenessThresholds(
  texts: readonly string[],
): (staleness: StalenessReport) => readonly ThresholdResult[] {
  const parsed = texts.map((text) => {
    const result = parseThreshold(text, []);
    const metric = result.ok ? result.threshold.metric : undefined;
    if (result.ok && metric?.type === 'staleness') return { threshold: result.threshold, metric };
    throw usageError({
      code: 'GONG-E171',
      what: `--threshold '${text}' is not a staleness threshold`,
      why: result.ok
        ? 'other metrics are available only in gong run'
        : `expected at position ${result.problem.position}: ${result.problem.expected}`,
      fix:
        "for example --threshold 'visibility(p99) < 1s', 'staleness(max) < 200ms' or 'versions(max) < 2'; the " +
        `statistics are ${STALENESS_STATISTICS.join(', ')}`,
    });
  });
  return (staleness) =>
    parsed.map(({ threshold, metric }) => evaluateStaleness(threshold, metric, staleness));
}

function formatNoMeasuredReadsError(file: string): string {
  return (
    `GONG-E292  no read in ${file} could be measured\n  why   no read succeeded, or every ` +
    'value was written more than once\n  fix   measure a history in which every write has a ' +
    'unique value\n'
  );
}
