import { visibility } from '../../../workloads/visibility.ts';
import {
  type GivenOptions,
  listOptionsIn,
  omitOptions,
  pickOptions,
} from '../../lib/options/values.ts';
import { readRunRecord } from '../../report/index.ts';
import { STALENESS_SCHEMA, type StalenessReport } from '../../analysis/staleness/report.ts';
import {
  describeReadGuarantees,
  describeReadMode,
  listCaveats,
} from '../../report/text/stale-reads.ts';
import { formatTable } from '../../report/text/table.ts';
import {
  buildVisibilityTable,
  describeResolution,
  describeVisibility,
} from '../../report/text/visibility.ts';
import { exitCodeOfThreshold } from '../../report/thresholds.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendResult,
  nestControl,
  wrapped,
  waitFor,
} from '../control.ts';
import { decideOutcome } from '../outcome/outcome.ts';
import { outcomeLines, outcomeText, outcomeMarkdown } from '../outcome/render.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { type PerformRunFunction, performRun, resolveRunFlags } from '../run/run.ts';
import {
  buildStalenessJson,
  formatStaleness,
  hasMeasuredReads,
  joinResultLines,
  type OutputFlags,
  publishStaleness,
} from './publish.ts';
import { formatErrorSummary } from '../../analysis/statistics/operation-counts.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { makeMeasuringView } from '../run/view.ts';
import { publishResult } from '../outcome/publish.ts';
import { listSubjectLines } from '../../report/subject-facts.ts';
import { describeEarlyStop } from '../../report/text/run-details.ts';
import { isStopAtLimit } from '../../results/cluster-log.ts';
import { findProbeReadMode } from '../../plan/probe-read-mode.ts';

/**
 * Runs the workload `visibility`, and reports how long after a write each node may be read.
 *
 * @returns the exit code of the run, in which the anomalies that the target documents are excused
 */
export async function runProbe(
  flags: OutputFlags,
  given: GivenOptions,
  control: ExperimentControl,
  perform: PerformRunFunction = performRun,
): Promise<ExperimentResult> {
  const options = {
    workload: visibility.name,
    ...omitOptions(pickOptions(given, listOptionsIn('stale')), ['json']),
    allowDocumented: true,
    ...(given.workload !== undefined && { absentKeys: false }),
  };
  // As an option, the mode becomes part of the command that repeats the run.
  const readMode = await findProbeReadMode(resolveRunFlags({ options }));
  const run = await perform(
    {
      options: { ...options, ...(readMode !== undefined && { readMode }) },
      hooks: { view: makeMeasuringView(control), keepsReads: true },
    },
    nestControl(control),
  );
  const { exit, directory, reads } = run;
  if (directory === undefined) {
    sendResult(control, run.json ?? {});
    return run;
  }
  const record = await readRunRecord(directory);
  const summary = await summarizeRun(record, { honorsPromise: true, exit });
  const outcome = decideOutcome([{ subject: 'the probe', directory, ...summary }]);
  const errors = [formatErrorSummary(record.statistics?.counts ?? null) ?? []]
    .flat()
    .map((text) => `errors: ${escapeToOneLine(text)}`);
  // The run has reported a history that cannot be read.
  const staleness =
    reads &&
    (await waitFor(control, 'measuring the reads', reads.staleness()).catch(() => undefined));
  if (staleness === undefined || !hasMeasuredReads(staleness)) {
    const used = record.manifest?.config['readMode'];
    const mode = { readMode: typeof used === 'string' ? used : null };
    const json = { schema: STALENESS_SCHEMA, directory, ...mode, visibility: [], ...outcome };
    const lines = [...describeReadMode(mode), ...errors];
    sendResult(control, json, wrapped([...lines, outcomeText(outcome)].join('\n')));
    const facts = [...(record.manifest ? listSubjectLines(record.manifest) : []), ...lines];
    await publishResult(control, {
      outcome,
      markdown: () => outcomeMarkdown('the probe measured no read', outcome, facts),
      isSavingOptional: true,
    });
    return { exit, json };
  }
  const thresholds = record.statistics?.thresholds ?? [];
  // The lines of the thresholds explain their exit codes.
  const isExplained = thresholds.some((one) => exitCodeOfThreshold(one) === exit);
  const end = record.outcome?.endedEarly;
  const remarks = [
    ...(end && isStopAtLimit(end) ? [describeEarlyStop(end)] : []),
    ...(record.outcome?.notes ?? []),
    ...errors,
    ...warnOfStalePrimary(staleness),
  ];
  const notes = [...remarks, ...(isExplained ? [] : outcomeLines(outcome))];
  const json = {
    file: directory,
    directory,
    ...buildStalenessJson(staleness),
    thresholds,
    remarks,
    ...(record.manifest?.rtt !== undefined && { rtt: record.manifest.rtt }),
    ...outcome,
  };
  const lines = flags.verbose === true ? formatStaleness(staleness) : formatAnswer(staleness);
  sendResult(control, json, wrapped(joinResultLines([...lines, ...notes], thresholds)));
  const measured = { staleness, thresholds, notes, outcome, directory, manifest: record.manifest };
  const published = await publishStaleness({ ...measured, files: [directory] }, flags, control);
  return { exit: published.outcome.exit, json };
}

function formatAnswer(staleness: StalenessReport): readonly string[] {
  return [
    ...describeVisibility(staleness),
    ...describeReadMode(staleness),
    ...describeReadGuarantees(staleness),
    ...describeResolution(staleness),
    ...listCaveats(staleness),
    ...(staleness.visibility.length === 0 ? [] : formatTable(buildVisibilityTable(staleness))).map(
      (line) => `  ${line}`,
    ),
  ];
}

/** A write that is dropped and then overwritten looks like a late one. */
function warnOfStalePrimary({ visibility: nodes }: StalenessReport): readonly string[] {
  return nodes
    .filter(({ role, missed }) => role === 'primary' && missed > 0)
    .map(
      ({ node, missed }) =>
        `warning: the primary ${node} missed ${missed} of the acknowledged writes, which no lag of a replica explains; the store may have dropped them`,
    );
}
