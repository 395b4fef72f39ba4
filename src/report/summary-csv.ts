import { writeSummaryCsv } from '../results/summary.ts';
import type { ReportFormat } from './format.ts';

/** Regenerates `summary.csv`, for example for an interrupted or older run. */
export const summaryCsv: ReportFormat = {
  name: 'summary.csv',
  isDue: ({ statistics }) => statistics !== undefined,
  async write(path, { statistics, manifest }) {
    const rows = [...(statistics?.rows ?? []), ...(statistics?.phases ?? [])];
    await writeSummaryCsv(path, rows, manifest?.plantedBug);
  },
};
