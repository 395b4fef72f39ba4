import { buildTimeline, type CounterexampleLayout } from '../report/failure/timeline.ts';
import { timelineSvg } from '../report/failure/timeline-svg.ts';
import { sanitizeLine } from '../report/markdown.ts';
import { timelineText } from '../report/text/timeline.ts';
import { serializeElement } from '../report/xml.ts';
import type { NonLinearizableKeyReport } from '../results/verdict.ts';

const TIMELINE_COLUMNS = 100;
const DRAWN_OPERATIONS_MAX = 24;

function layOut(failure: NonLinearizableKeyReport): CounterexampleLayout | undefined {
  const all = failure.counterexample?.operations ?? [];
  const drawn = all.length > DRAWN_OPERATIONS_MAX ? all.filter(({ isWeak }) => !isWeak) : all;
  return drawn.length === 0
    ? undefined
    : buildTimeline(drawn.slice(-DRAWN_OPERATIONS_MAX), failure.couldNotPlace.id);
}

/** Explains a violation with its counterexample as a timeline and as a list of numbered events. */
export function describeViolation(failure: NonLinearizableKeyReport): string {
  const layout = layOut(failure);
  const lines = [`the history is not linearizable: ${sanitizeLine(failure.sentence)}`];
  if (layout === undefined) return lines.join('\n');
  const events = layout.lanes
    .flatMap(({ bars }) => bars)
    .toSorted((a, b) => a.number - b.number)
    .map(({ number, operation: { description, line, returnLine, isOwn } }) => {
      const when = isOwn ? 'the earlier history' : `lines ${line} to ${returnLine ?? 'the end'}`;
      return `#${number} ${sanitizeLine(description)}: ${when}`;
    });
  const legend = 'Each invocation and each completion is one line of the history.';
  return [...lines, '', ...timelineText(layout, TIMELINE_COLUMNS), '', ...events, legend].join(
    '\n',
  );
}

export function renderViolationPage(failure: NonLinearizableKeyReport): string {
  const title = 'Not linearizable';
  const layout = layOut(failure);
  const text = describeViolation(failure);
  const image = layout && timelineSvg(layout, failure.key === null ? title : `key ${failure.key}`);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>body { margin: 2rem; font-family: system-ui, sans-serif } pre { white-space: pre-wrap } figure { margin: 0; overflow-x: auto }</style>
<h1>${title}</h1>
<figure>${image?.replace(/^<\?xml.*\n/, '') ?? ''}</figure>
${serializeElement({ name: 'pre', text })}</html>
`;
}
