import { describeDifference } from './answer.ts';
import { type ComparisonResult, describeResult } from './result.ts';
import { type SafeHtml, escapedHtml } from '../../report/html/html.ts';
import { renderHtmlPage } from '../../report/html/shell.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { outcomeHtml } from '../outcome/render.ts';
import { renderDotPlot, renderConfidenceInterval } from './dots.ts';
import { listDetailLines } from './text.ts';

const PAGE_CSS = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { max-width: 70rem; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.4rem; }
table { border-spacing: 0.5rem 0; margin: 1.5rem 0 0; }
caption { text-align: start; font-weight: 600; }
th { text-align: start; font-weight: 400; }
td:last-child { white-space: nowrap; }
#outcome { font-weight: 600; }
svg { max-width: 100%; height: auto; vertical-align: middle; }
circle { fill: #2563eb; fill-opacity: 0.45; }
.axis { stroke: currentColor; stroke-opacity: 0.25; }
.median { stroke: currentColor; stroke-width: 2; }
`;

/** Renders a page of dot plots, with the outcome and the details above them. */
export function renderPlotPage(
  title: string,
  outcome: OverallOutcome,
  details: readonly string[],
  plots: readonly SafeHtml[],
): string {
  const body = escapedHtml`<h1>${title}</h1>
    ${outcomeHtml(outcome)}
    <ul>
      ${details.map((line) => escapedHtml`<li>${line}</li>`)}
    </ul>
    ${plots}`;
  return renderHtmlPage({ title, style: PAGE_CSS, body });
}

/** Renders `comparison.html`: all runs as dots, and the interval of each difference. */
export function renderComparisonHtml(result: ComparisonResult, outcome: OverallOutcome): string {
  const { primary, others } = result.report;
  const parts = [primary, ...others].map((one) => {
    const difference = escapedHtml`<tr>
      <th scope="row">difference</th>
      <td>${renderConfidenceInterval(one.comparison)}</td>
      <td>${describeDifference(one.comparison)}</td>
    </tr>`;
    return renderDotPlot(one.metric, result, 'pair', difference);
  });
  return renderPlotPage(describeResult(result).headline, outcome, listDetailLines(result), parts);
}
