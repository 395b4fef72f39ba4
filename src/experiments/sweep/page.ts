import type { MeasuredRun } from '../compare/comparison-report.ts';
import { renderDotPlot } from '../compare/dots.ts';
import { renderPlotPage } from '../compare/page.ts';
import type { SetOutcome } from '../outcome/outcome.ts';
import { describeSweepDetails, type SweepResult } from './text.ts';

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
    return renderDotPlot(metric, rows);
  });
  const title = `${combinations.length} combinations of settings`;
  return renderPlotPage(title, outcome, describeSweepDetails(result), parts);
}
