import { writeSummaryCsv } from '../results/summary.ts';
import type { ReportFormat } from './format.ts';

/** What a run writes at its end, once more: for one that was interrupted, or is older. */
export const summaryCsv: ReportFormat = {
  name: 'summary.csv',
  isDue: ({ statistics }) => statistics !== undefined,
  async write(path, { statistics, manifest }) {
    const rows = [...(statistics?.rows ?? []), ...(statistics?.phases ?? [])];
    await writeSummaryCsv(path, rows, manifest?.plantedBug);
  },
};
