import { formatMetricValue } from './answer.ts';
import { median } from './comparison-report.ts';
import type { ComparedMetric } from './metrics.ts';
import { Html, html } from '../../report/html/html.ts';

export interface DotRow {
  readonly name: string;
  readonly runs: readonly { readonly about: string; readonly value: number }[];
}

const WIDTH = 640;
const ROW = 26;
const EDGE = 10;

/** Draws one row of dots per variant, with its median. `last` is an extra table row. */
export function renderDotPlot(
  metric: ComparedMetric,
  rows: readonly DotRow[],
  last: Html | null = null,
): Html {
  const greatest = Math.max(0, ...rows.flatMap(({ runs }) => runs.map(({ value }) => value)));
  const x = (value: number): string =>
    (EDGE + (greatest === 0 ? 0 : value / greatest) * (WIDTH - 2 * EDGE)).toFixed(1);
  return html`<table>
    <caption>
      ${metric.title}${metric.isLowerBetter ? ', lower is better' : ', higher is better'}
    </caption>
    ${rows.map(({ name, runs }) => {
      const middle = median(runs.map(({ value }) => value));
      return html`<tr>
        <th scope="row">${name}</th>
        <td>
          <svg viewBox="0 0 ${WIDTH} ${ROW}" width="${WIDTH}" height="${ROW}" role="img">
            <title>${runs.length} runs, median ${formatMetricValue(metric, middle)}</title>
            <line class="axis" x1="${EDGE}" x2="${WIDTH - EDGE}" y1="${ROW / 2}" y2="${ROW / 2}" />
            ${runs.map(
              ({ about, value }) =>
                html`<circle cx="${x(value)}" cy="${ROW / 2}" r="5">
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
                    y2="${ROW - 2}"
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
export function renderInterval(ratio: {
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
}): Html | null {
  const { ratio: middle, low, high } = ratio;
  if (middle === null || low === null || high === null) return null;
  // The scale is logarithmic, so half and double are equally far from the centre.
  const furthest = Math.max(Math.log(1.1), Math.abs(Math.log(low)), Math.abs(Math.log(high)));
  const x = (value: number): string =>
    (WIDTH / 2 + (Math.log(value) / furthest) * (WIDTH / 2 - EDGE)).toFixed(1);
  return html`<svg viewBox="0 0 ${WIDTH} ${ROW}" width="${WIDTH}" height="${ROW}" role="img">
    <title>confidence interval of the difference; the vertical line means no difference</title>
    <line class="axis" x1="${WIDTH / 2}" x2="${WIDTH / 2}" y1="0" y2="${ROW}" />
    <line class="median" x1="${x(low)}" x2="${x(high)}" y1="${ROW / 2}" y2="${ROW / 2}" />
    <circle cx="${x(middle)}" cy="${ROW / 2}" r="5" />
  </svg>`;
}
