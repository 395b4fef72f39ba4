import { median } from '../../analysis/statistics/center.ts';
import { formatMetricValue } from './answer.ts';
import { type MeasuredRun, runsOfVariant } from './comparison-report.ts';
import type { MetricDefinition } from './metrics.ts';
import type { PairedComparisonResult } from '../../analysis/statistics/comparison.ts';
import { type SafeHtml, escapedHtml } from '../../report/html/html.ts';

const PLOT_WIDTH_PX = 640;
const ROW_HEIGHT_PX = 26;
const PLOT_MARGIN_PX = 10;
const ROW_MIDDLE_PX = ROW_HEIGHT_PX / 2;

/**
 * Draws one row of dots per variant, with its median.
 *
 * @param noun - what `MeasuredRun.pair` counts, for the tooltip of a dot
 * @param last - an extra table row
 */
export function renderDotPlot(
  metric: MetricDefinition,
  { names, runs }: { readonly names: readonly string[]; readonly runs: readonly MeasuredRun[] },
  noun: 'pair' | 'repetition',
  last: SafeHtml | null = null,
): SafeHtml {
  const series = names.map((_, variant) =>
    runsOfVariant(runs, variant).flatMap(({ pair, values }) => {
      const value = values[metric.name];
      return typeof value === 'number' ? [{ pair, value }] : [];
    }),
  );
  const greatest = Math.max(0, ...series.flat().map(({ value }) => value));
  const x = (value: number): string => formatPlotXCoordinate(greatest === 0 ? 0 : value / greatest);
  const rows = series.map((dots, variant) => {
    const middle = median(dots.map(({ value }) => value));
    const shapes = [
      renderHorizontalLine('axis', PLOT_MARGIN_PX, PLOT_WIDTH_PX - PLOT_MARGIN_PX),
      ...dots.map(
        ({ pair, value }) =>
          escapedHtml`<circle cx="${x(value)}" cy="${ROW_MIDDLE_PX}" r="5">
            <title>${noun} ${pair}: ${formatMetricValue(metric, value)}</title>
          </circle>`,
      ),
      ...(middle === null ? [] : [renderVerticalLine('median', x(middle), 2)]),
    ];
    const shown = formatMetricValue(metric, middle);
    return escapedHtml`<tr>
      <th scope="row">${names[variant] ?? ''}</th>
      <td>${renderRowSvg(`${dots.length} runs, median ${shown}`, shapes)}</td>
      <td>${shown}</td>
    </tr>`;
  });
  return escapedHtml`<table>
    <caption>
      ${metric.title}${metric.isLowerBetter ? ', lower is better' : ', higher is better'}
    </caption>
    ${rows} ${last}
  </table>`;
}

/** Draws the ratio of two variants and its confidence interval, centred on 1. */
export function renderConfidenceInterval(comparison: PairedComparisonResult): SafeHtml | null {
  const { ratio, low, high } = comparison;
  if (ratio === null || low === null || high === null) return null;
  // The scale is logarithmic, so half and double are equally far from the centre.
  const furthest = Math.max(Math.log(1.1), Math.abs(Math.log(low)), Math.abs(Math.log(high)));
  const x = (value: number): string => formatPlotXCoordinate((1 + Math.log(value) / furthest) / 2);
  const title = 'confidence interval of the difference; the vertical line means no difference';
  return renderRowSvg(title, [
    renderVerticalLine('axis', PLOT_WIDTH_PX / 2, 0),
    renderHorizontalLine('median', x(low), x(high)),
    escapedHtml`<circle cx="${x(ratio)}" cy="${ROW_MIDDLE_PX}" r="5" />`,
  ]);
}

/** @param share - 0 at the left margin, 1 at the right margin */
function formatPlotXCoordinate(share: number): string {
  return (PLOT_MARGIN_PX + share * (PLOT_WIDTH_PX - 2 * PLOT_MARGIN_PX)).toFixed(1);
}

function renderRowSvg(title: string, shapes: readonly SafeHtml[]): SafeHtml {
  const [width, height] = [PLOT_WIDTH_PX, ROW_HEIGHT_PX];
  return escapedHtml`<svg viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">
    <title>${title}</title>
    ${shapes}
  </svg>`;
}

function renderHorizontalLine(style: string, x1: number | string, x2: number | string): SafeHtml {
  const y = ROW_MIDDLE_PX;
  return escapedHtml`<line class="${style}" x1="${x1}" x2="${x2}" y1="${y}" y2="${y}" />`;
}

function renderVerticalLine(style: string, x: number | string, inset: number): SafeHtml {
  const bottom = ROW_HEIGHT_PX - inset;
  return escapedHtml`<line class="${style}" x1="${x}" x2="${x}" y1="${inset}" y2="${bottom}" />`;
}
