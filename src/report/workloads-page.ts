import { toKnownExitCode } from '../lib/exit-codes.ts';
import type { Diagnosis } from '../results/diagnosis.ts';
import { describeNodes } from '../results/manifest.ts';
import { workloadSubdirectory } from '../results/workloads.ts';
import { listCheckResults } from './check-results.ts';
import { formatFaultsAndSettings, formatRunCommand } from './command-line.ts';
import { exitOfWorkload } from './deciding-workload.ts';
import { renderCharts, renderLink } from './html/result-page.ts';
import type { LoadedRunDirectory } from './record.ts';
import type { Block, Cell, Markup, ResultPage } from './result-page.ts';
import { describeDiagnosis } from './text/diagnosis.ts';
import { toneOfExit } from './text/exit.ts';
import { describeFault } from './text/faults.ts';
import { describeRunExit } from './text/run-details.ts';
import { formatWorkloadRow, formatWorkloadsHeadline, type WorkloadResults } from './workloads.ts';
import { buildWorkloadsTimeline } from './workloads-timeline.ts';
import { describeSubject } from './subject-facts.ts';

const LISTED_ITEMS_MAX = 100;

/**
 * Builds `report.html` and `summary.md` of a run of several workloads, which lead to their reports.
 *
 * @param leading - a diagnosis with its timeline, which the page shows first
 */
export function buildWorkloadsPage(
  record: LoadedRunDirectory,
  workloads: readonly WorkloadResults[],
  leading?: { readonly name: string; readonly diagnosis: Diagnosis; readonly timeline: Markup },
): ResultPage {
  const { manifest, outcome, faults, missing } = record;
  const list = (items: readonly string[]): Block[] => [
    { type: 'list', items, markdownMax: LISTED_ITEMS_MAX },
  ];
  const rows = workloads.map((one): Cell[] => {
    const [name = '', result, ...cells] = formatWorkloadRow(one);
    const link = renderLink(name, `${workloadSubdirectory(name)}/report.html`);
    const tone = toneOfExit(exitOfWorkload(one));
    return [
      { content: link, text: workloadSubdirectory(name) },
      { content: result, tone },
      ...cells,
    ];
  });
  const columns = ['workload', 'result', 'verdict', 'operations'].map((title) => ({ title }));
  const tone = toneOfExit(toKnownExitCode(outcome?.exit ?? null));
  const subject = manifest && describeSubject(manifest);
  const commands: Block[] = manifest
    ? [{ type: 'command', command: formatRunCommand(manifest) }]
    : [];
  return {
    headline: `${formatWorkloadsHeadline(workloads)} (${describeRunExit(record)})`,
    tone,
    summary: subject?.warning,
    facts: [
      manifest &&
        `${workloads.length} workloads on ${describeNodes(manifest)}, ${formatFaultsAndSettings(manifest)}.`,
      subject?.line,
    ],
    lead: leading && [
      {
        type: 'finding',
        tone,
        title: `${leading.name}: ${leading.diagnosis.title}`,
        content: [leading.diagnosis.summary, leading.timeline],
      },
    ],
    sections: [
      {
        id: 'workloads',
        title: 'Workloads',
        content: [{ type: 'table', label: 'Workloads', columns, rows }],
      },
      {
        id: 'timeline',
        title: 'Timeline',
        content: [renderCharts([buildWorkloadsTimeline(workloads, faults)])],
      },
      {
        id: 'problems',
        title: 'Problems',
        content: list(listProblems(workloads, leading?.diagnosis)),
      },
      { id: 'faults', title: 'Faults', content: list(faults.map(describeFault)) },
      { id: 'reproduce', title: 'Reproduce', content: commands },
      { id: 'missing', title: 'Missing data', content: list(missing) },
    ],
  };
}

/** Lists each problem once, with the workloads that have it. */
function listProblems(
  workloads: readonly WorkloadResults[],
  shown: Diagnosis | undefined,
): readonly string[] {
  const problems = workloads.flatMap((one) => {
    const others = listCheckResults(one)
      .filter(({ status, suite }) => suite !== 'history' && status !== 'passed')
      .map(({ line, sentence }) => line ?? sentence);
    const diagnoses = (one.outcome?.diagnoses ?? [])
      .filter((each) => each !== shown)
      .map((each) => describeDiagnosis(each));
    return [...new Set([...diagnoses, ...others])].map((text) => ({ name: one.name, text }));
  });
  return Array.from(
    Map.groupBy(problems, ({ text }) => text),
    ([text, all]) => `${all.map(({ name }) => name).join(', ')}: ${text}`,
  );
}
