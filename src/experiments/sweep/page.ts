import type { MeasuredRun } from '../compare/comparison-report.ts';
import { html } from '../../report/html/html.ts';
import { dotsOf } from '../compare/dots.ts';
import { staticPage } from '../compare/page.ts';
import type { SetOutcome } from '../outcome/outcome.ts';
import { outcomeHtml } from '../outcome/render.ts';
import { sentencesOf, type SweepResult } from './text.ts';

/** Renders `sweep.html`: a dot plot of all runs with one row per combination. */
export function sweepPage(
  result: SweepResult,
  outcome: SetOutcome,
  runs: readonly MeasuredRun[],
): string {
  const { metrics, combinations } = result;
  const parts = metrics.map((metric) => {
    const rows = combinations.map(({ name, isBest }, variant) => ({
      name: isBest ? `* ${name}` : name,
      runs: runs.flatMap((run) => {
        const value = run.variant === variant ? run.values[metric.name] : null;
        const about = `repetition ${run.pair}`;
        return value === null || value === undefined ? [] : [{ about, value }];
      }),
    }));
    return dotsOf(metric, rows);
  });
  const sentences = sentencesOf(result).map((line) => html`<li>${line}</li>`);
  return staticPage(
    `${combinations.length} combinations of settings`,
    html`${outcomeHtml(outcome)}
      <ul>
        ${sentences}
      </ul>
      ${parts}`,
  );
}
