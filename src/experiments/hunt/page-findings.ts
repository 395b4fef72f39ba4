import { UserError } from '../../lib/user-error.ts';
import type { KeyFigure } from '../../report/browser/data.ts';
import { renderRunTimeline } from '../../report/html/embedded-timeline.ts';
import { escapedHtml } from '../../report/html/html.ts';
import { listRunLocations } from '../../report/html/result-grid.ts';
import { renderFolded, renderKeyFigures } from '../../report/html/result-page.ts';
import { isRunDirectory } from '../../report/list.ts';
import { readRunRecord } from '../../report/record.ts';
import type { Block, Markup, PageSection, ResultPage } from '../../report/result-page.ts';
import { outcomeBlock } from '../outcome/render.ts';
import { formatSeconds } from '../run/text.ts';
import type { HuntFinding, HuntResult } from './result.ts';
import type { StoredHunt } from './stored.ts';

export function listHuntFigures({ trials, trialLog, searchNs, states }: HuntResult): KeyFigure[] {
  const faults = trialLog.flatMap((trial) => Object.values(trial.faults));
  return [
    { label: 'passed trials', value: String(trials.passed) },
    { label: 'failed trials', value: String(trials.failed) },
    { label: 'search', value: formatSeconds(searchNs) },
    { label: 'faults injected', value: String(faults.reduce((sum, count) => sum + count, 0)) },
    { label: 'cluster states', value: String(states) },
  ];
}

/**
 * Rearranges the page of a hunt for a browser. Each finding gets its timeline, the figures follow the
 * findings, and the coverage is folded, because a finding ends the search early.
 */
export async function leadWithFindings(
  { summary, figures = [], facts = [], sections, ...header }: ResultPage,
  { directory, result }: StoredHunt,
): Promise<ResultPage> {
  const { findings, reasons } = result;
  const [first, ...others] = sections;
  const boxes: Block[] = [];
  for (const [i, finding] of findings.entries())
    boxes.push(addTimeline(first?.content[i], finding, await findTimeline(directory, finding)));
  const further = reasons.filter((one) => !findings.some((its) => its.directory === one.directory));
  const fold = (section: PageSection): PageSection =>
    section.id === 'coverage'
      ? { ...section, content: [renderFolded('Workloads, faults and scenarios', section.content)] }
      : section;
  const warnings = result.plantedBug === null ? 0 : 1;
  const lines = [summary, ...facts.slice(warnings)].map(
    (fact) => escapedHtml`<p class="fact">${fact}</p>`,
  );
  return {
    ...header,
    // A planted bug is announced before its finding.
    facts: facts.slice(0, warnings),
    lead: boxes,
    sections: [
      {
        id: 'figures',
        title: 'Key figures',
        content: [
          renderKeyFigures(figures),
          ...lines,
          outcomeBlock({ ...result, reasons: further }),
        ],
      },
      ...others.map(fold),
    ],
  };
}

/** The box of a finding starts with its name, if it has a diagnosis, and then with its statement. */
function addTimeline(box: Block, { diagnosis, sentence }: HuntFinding, timeline: Markup): Block {
  if (typeof box !== 'object' || !('type' in box) || box.type !== 'finding') return box;
  const [name, statement, ...details] = box.content;
  // The box has the title of the diagnosis, and the timeline says what the sentence would.
  const rest = details.filter((one) => timeline === undefined || one !== sentence);
  return { ...box, content: [diagnosis?.summary ?? statement, timeline, name, ...rest] };
}

/** Returns undefined if the finding is no violation of the history, or its run cannot be read. */
async function findTimeline(folder: string, finding: HuntFinding): Promise<Markup> {
  const run = listRunLocations(folder, finding.directory).find((one) => isRunDirectory(one));
  if (run === undefined || finding.diagnosis === null) return undefined;
  const record = await readRunRecord(run).catch((error: unknown) => {
    if (error instanceof UserError) return undefined;
    throw error;
  });
  return record && renderRunTimeline(record, finding.diagnosis?.title);
}
