import type { PageData } from '../browser/data.ts';
import { writeWhole } from '../../results/whole-file.ts';
import type { ReportFormat, ReportOptions } from '../format.ts';
import type { RunRecord } from '../record.ts';
import { pageDocument } from './document.ts';
import { pageDataOf } from './page-data.ts';

/** `report.html`: the run as a page. */
export const reportPage: ReportFormat = {
  name: 'report.html',
  isDue: (_, { html = true }) => html,
  async write(path, record, { usualSettings }) {
    const { text, problem } = await pageOf(record, usualSettings);
    await writeWhole(path, text);
    return problem;
  },
};

/**
 * The page, and why it tells less than all.
 *
 * @param changes - what it says differently, such as of a run that goes on
 */
export async function pageOf(
  record: RunRecord,
  usualSettings: ReportOptions['usualSettings'] = {},
  changes: Partial<PageData> = {},
): Promise<{ readonly text: string; readonly problem: string | undefined }> {
  // A text of some size: only who writes a page loads it.
  const { pageBundle } = await import('./bundle.ts');
  const [bundle, { data, problem }] = await Promise.all([
    pageBundle(),
    pageDataOf(record, usualSettings),
  ]);
  return { text: pageDocument({ ...data, ...changes }, bundle), problem };
}
