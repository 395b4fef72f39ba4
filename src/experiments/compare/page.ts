import { createHash } from 'node:crypto';
import { describeDifference } from './answer.ts';
import type { MetricComparison } from './comparison-report.ts';
import { type ComparisonResult, describeResult } from './result.ts';
import { Html, html } from '../../report/html/html.ts';
import type { SetOutcome } from '../outcome/outcome.ts';
import { outcomeHtml } from '../outcome/render.ts';
import { type DotRow, dotsOf, intervalOf } from './dots.ts';
import { detailsOf } from './text.ts';

const STYLE = `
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

/** A page without a script, which asks nobody for anything. */
export function staticPage(title: string, body: Html): string {
  const hash = createHash('sha256').update(STYLE).digest('base64');
  const policy = `default-src 'none'; style-src 'sha256-${hash}'; base-uri 'none'; form-action 'none'`;
  // Nothing may stand between the tags of the style but what was hashed.
  const style = new Html(`<style>${STYLE}</style>`);
  const { text } = html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta http-equiv="Content-Security-Policy" content="${policy}" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <title>${title}</title>
        ${style}
      </head>
      <body>
        <h1>${title}</h1>
        ${body}
      </body>
    </html> `;
  return text;
}

/**
 * Renders `comparison.html`: a dot plot of all runs and the confidence interval of each difference.
 */
export function comparisonPage(result: ComparisonResult, outcome: SetOutcome): string {
  const { primary, others } = result.report;
  const parts = [primary, ...others].map((one) => {
    const difference = html`<tr>
      <th scope="row">difference</th>
      <td>${intervalOf(one.comparison)}</td>
      <td>${describeDifference(one)}</td>
    </tr>`;
    return dotsOf(one.metric, rowsOf(result, one), difference);
  });
  const sentences = detailsOf(result).map((line) => html`<li>${line}</li>`);
  return staticPage(
    describeResult(result).headline,
    html`${outcomeHtml(outcome)}
      <ul>
        ${sentences}
      </ul>
      ${parts}`,
  );
}

function rowsOf(
  { names, runs }: ComparisonResult,
  { metric }: MetricComparison,
): readonly DotRow[] {
  return names.map((name, variant) => ({
    name,
    runs: runs.flatMap((run) => {
      const value = run.variant === variant ? run.values[metric.name] : null;
      return value === null || value === undefined ? [] : [{ about: `pair ${run.pair}`, value }];
    }),
  }));
}
