import { createUniqueDirectory } from '../../results/run-dir.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { type Publication, publishResult, saveResult } from '../outcome/publish.ts';
import { renderStoredStalePage, staleMarkdown } from './page.ts';
import { STALE_REPORTS_DIRECTORY, type StoredStaleReport } from './stored.ts';

export interface StalePublication extends Pick<Publication<OverallOutcome>, 'outcome' | 'before'> {
  readonly report: Omit<StoredStaleReport, 'exit'>;
  /**
   * An existing directory, or the results directory and the name for a new directory. Undefined if
   * no report is kept.
   */
  readonly location: string | { readonly resultsDir: string; readonly seed: string } | undefined;
}

export interface PublishedStaleReport {
  readonly outcome: OverallOutcome;
  readonly markdown: string;
}

/**
 * Saves a stale-read report, and reports it to CI. A failed write only warns, because the
 * measurement is already printed and must work in a read-only directory.
 */
export async function publishStaleReport(
  control: ExperimentControl,
  { report, location, ...publication }: StalePublication,
): Promise<PublishedStaleReport> {
  const markdown = ({ exit }: OverallOutcome): string => staleMarkdown({ ...report, exit });
  const startedAt = new Date(report.startedAt);
  const saveIn = async (place: NonNullable<typeof location>, outcome: OverallOutcome) => {
    const directory =
      typeof place === 'string'
        ? place
        : await createUniqueDirectory({ ...place, suite: STALE_REPORTS_DIRECTORY, startedAt });
    return saveResult(directory, 'stale-reads', {
      json: { ...report, exit: outcome.exit },
      markdown: markdown(outcome),
      page: () => renderStoredStalePage(directory),
    });
  };
  const { outcome, page } = await publishResult(control, {
    ...publication,
    markdown,
    save: location === undefined ? undefined : (final) => saveIn(location, final),
    isSavingOptional: true,
  });
  if (page !== undefined) sendNote(control, `page: ${page}\n`);
  return { outcome, markdown: markdown(outcome) };
}
