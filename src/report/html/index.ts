import type { PageData } from '../browser/data.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { findDecidingWorkload } from '../deciding-workload.ts';
import type { ReportFileWriter, ReportOptions } from '../format.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { buildWorkloadsPage } from '../workloads-page.ts';
import { renderRunTimeline } from './embedded-timeline.ts';
import { renderResultPage } from './result-page.ts';
import { renderScriptedPage } from './shell.ts';
import { buildPageData } from './page-data.ts';

export const reportPage: ReportFileWriter = {
  name: 'report.html',
  shouldWrite: (_, { html = true }) => html,
  async write(path, record, { defaultSettings }) {
    const { text, problem } = await renderReportPage(record, defaultSettings);
    await writeAtomically(path, text);
    return problem;
  },
};

/** Renders the report page. `changes` overrides its data, and `problem` explains missing data. */
export async function renderReportPage(
  record: LoadedRunDirectory,
  defaultSettings: ReportOptions['defaultSettings'] = {},
  changes: Partial<PageData> = {},
): Promise<{ readonly text: string; readonly problem: string | undefined }> {
  if (record.workloads !== undefined) {
    const deciding = findDecidingWorkload(record.workloads);
    const [diagnosis] = deciding.outcome?.diagnoses ?? [];
    const leading = diagnosis && {
      name: deciding.name,
      diagnosis,
      timeline: await renderRunTimeline(deciding, diagnosis.title),
    };
    const page = buildWorkloadsPage(record, record.workloads, leading);
    const { headline, explanation: summary } = changes;
    const text = await renderResultPage(
      headline === undefined
        ? page
        : { ...page, headline, summary, sections: page.sections.slice(0, 1) },
    );
    return { text, problem: undefined };
  }
  // The bundle is large, so it is loaded only when a page is rendered.
  const { cachedPageBundle } = await import('./bundle.ts');
  const [bundle, { data, problem }] = await Promise.all([
    cachedPageBundle(),
    buildPageData(record, defaultSettings),
  ]);
  return { text: renderScriptedPage({ ...data, ...changes }, bundle), problem };
}
