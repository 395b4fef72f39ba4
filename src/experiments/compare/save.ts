import { join } from 'node:path';
import { type ComparisonResult } from './result.ts';
import { writeJson, writeWhole } from '../../results/whole-file.ts';
import { outcomeJunit } from '../outcome/junit.ts';
import type { ComparisonDocument } from './document.ts';
import { comparisonPage } from './page.ts';
import { runsCsv } from './runs-csv.ts';
import { comparisonMarkdown } from './text.ts';

export async function saveComparison(
  directory: string,
  result: ComparisonResult,
  its: { readonly document: ComparisonDocument; readonly command: string },
): Promise<void> {
  const { names, runs, report } = result;
  const { document, command } = its;
  const startedAt = runs.at(-1)?.startedAt ?? undefined;
  const metrics = [report.primary, ...report.others].map(({ metric }) => metric);
  await writeJson(join(directory, 'comparison.json'), document);
  await writeWhole(join(directory, 'comparison.md'), comparisonMarkdown(result, document, command));
  await writeWhole(join(directory, 'comparison.html'), comparisonPage(result, document));
  await writeWhole(
    join(directory, 'junit.xml'),
    outcomeJunit(document, { command: 'compare', startedAt }),
  );
  await writeWhole(join(directory, 'runs.csv'), runsCsv(names, metrics, runs));
}
