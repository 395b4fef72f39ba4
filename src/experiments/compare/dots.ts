import { formatMetricValue } from './answer.ts';
import { median } from './comparison-report.ts';
import type { ComparedMetric } from './metrics.ts';
import { Html, html } from '../../report/html/html.ts';

export interface DotPlotRow {
  readonly name: string;
  readonly runs: readonly { readonly about: string; readonly value: number }[];
}

const PLOT_WIDTH_PX = 640;
const ROW_HEIGHT_PX = 26;
const PLOT_MARGIN_PX = 10;

/** Draws one row of dots per variant, with its median. `last` is an extra table row. */
export function renderDotPlot(
  metric: ComparedMetric,
  rows: readonly DotPlotRow[],
  last: Html | null = null,
): Html {
  const greatest = Math.max(0, ...rows.flatMap(({ runs }) => runs.map(({ value }) => value)));
  const x = (value: number): string =>
    (
      PLOT_MARGIN_PX +
      (greatest === 0 ? 0 : value / greatest) * (PLOT_WIDTH_PX - 2 * PLOT_MARGIN_PX)
    ).toFixed(1);
  return html`<table>
    <caption>
      ${metric.title}${metric.isLowerBetter ? ', lower is better' : ', higher is better'}
    </caption>
    ${rows.map(({ name, runs }) => {
      const middle = median(runs.map(({ value }) => value));
      return html`<tr>
        <th scope="row">${name}</th>
        <td>
          <svg
            viewBox="0 0 ${PLOT_WIDTH_PX} ${ROW_HEIGHT_PX}"
            width="${PLOT_WIDTH_PX}"
            height="${ROW_HEIGHT_PX}"
            role="img"
          >
            <title>${runs.length} runs, median ${formatMetricValue(metric, middle)}</title>
            <line
              class="axis"
              x1="${PLOT_MARGIN_PX}"
              x2="${PLOT_WIDTH_PX - PLOT_MARGIN_PX}"
              y1="${ROW_HEIGHT_PX / 2}"
              y2="${ROW_HEIGHT_PX / 2}"
            />
            ${runs.map(
              ({ about, value }) =>
                html`<circle cx="${x(value)}" cy="${ROW_HEIGHT_PX / 2}" r="5">
                  <title>${about}: ${formatMetricValue(metric, value)}</title>
                </circle>`,
            )}
            ${
              middle === null
                ? null
                : html`<line
                    class="median"
                    x1="${x(middle)}"
                    x2="${x(middle)}"
                    y1="2"
                    y2="${ROW_HEIGHT_PX - 2}"
                  />`
            }
          </svg>
        </td>
        <td>${formatMetricValue(metric, middle)}</td>
      </tr>`;
    })}
    ${last}
  </table>`;
}

/** Draws the ratio of two variants and its confidence interval, centred on 1. */
export function renderConfidenceInterval(ratio: {
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
}): Html | null {
  const { ratio: middle, low, high } = ratio;
  if (middle === null || low === null || high === null) return null;
  // The scale is logarithmic, so half and double are equally far from the centre.
  const furthest = Math.max(Math.log(1.1), Math.abs(Math.log(low)), Math.abs(Math.log(high)));
  const x = (value: number): string =>
    (
      PLOT_WIDTH_PX / 2 +
      (Math.log(value) / furthest) * (PLOT_WIDTH_PX / 2 - PLOT_MARGIN_PX)
    ).toFixed(1);
  return html`<svg
    viewBox="0 0 ${PLOT_WIDTH_PX} ${ROW_HEIGHT_PX}"
    width="${PLOT_WIDTH_PX}"
    height="${ROW_HEIGHT_PX}"
    role="img"
  >
    <title>confidence interval of the difference; the vertical line means no difference</title>
    <line
      class="axis"
      x1="${PLOT_WIDTH_PX / 2}"
      x2="${PLOT_WIDTH_PX / 2}"
      y1="0"
      y2="${ROW_HEIGHT_PX}"
    />
    <line
      class="median"
      x1="${x(low)}"
      x2="${x(high)}"
      y1="${ROW_HEIGHT_PX / 2}"
      y2="${ROW_HEIGHT_PX / 2}"
    />
    <circle cx="${x(middle)}" cy="${ROW_HEIGHT_PX / 2}" r="5" />
  </svg>`;
}
