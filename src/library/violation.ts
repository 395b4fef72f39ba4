import { buildTimeline, type CounterexampleLayout } from '../report/failure/timeline.ts';
import { timelineSvg } from '../report/failure/timeline-svg.ts';
import { sanitizeLine } from '../report/markdown.ts';
import { formatExplanationRows, listExplanationRows } from '../report/text/explanation.ts';
import { timelineText } from '../report/text/timeline.ts';
import { serializeElement } from '../report/xml.ts';
import { listStartStates } from '../results/start-states.ts';
import type { CounterexampleOperation, NonLinearizableKeyReport } from '../results/verdict.ts';

const TIMELINE_COLUMNS = 100;
const DRAWN_OPERATIONS_MAX = 24;
export const CONCURRENT_CALLS_MAX = 6;
/** A recorded history is stored in no file, so its positions must not look like lines. */
export const POSITION_NOUN = 'event';

export interface Violation {
  readonly failure: NonLinearizableKeyReport;
  /** Calls that overlap the counterexample or another change, and are not part of the proof. */
  readonly concurrent: readonly CounterexampleOperation[];
  /** Returns the place in the test of the call with this id. */
  readonly locate: (id: number) => string | undefined;
}

function layOut({ failure, concurrent }: Violation): CounterexampleLayout | undefined {
  const all = failure.counterexample?.operations ?? [];
  const proof = all.length > DRAWN_OPERATIONS_MAX ? all.filter(({ isWeak }) => !isWeak) : all;
  if (proof.length === 0) return undefined;
  const drawn = [...proof.slice(-DRAWN_OPERATIONS_MAX), ...concurrent].toSorted(
    (a, b) => a.id - b.id,
  );
  const { lanes, timestamps } = buildTimeline(drawn, failure.couldNotPlace.id);
  return {
    lanes,
    timestamps: timestamps.map((one) => one?.toString().replace('line', POSITION_NOUN)),
  };
}

/** Explains a violation with its changes, and with its counterexample as a timeline and as a list of numbered calls. */
export function describeViolation(violation: Violation): string {
  const { failure, concurrent, locate } = violation;
  const layout = layOut(violation);
  const place = (id: number): string => {
    const site = locate(id);
    return site === undefined ? '' : `, at ${sanitizeLine(site)}`;
  };
  const headline = `the history is not linearizable: ${sanitizeLine(failure.sentence)}`;
  const rows = listExplanationRows(failure, POSITION_NOUN);
  const explanation = formatExplanationRows(rows, POSITION_NOUN).map(sanitizeLine);
  const lines = [
    layout === undefined ? `${headline}${place(failure.couldNotPlace.id)}` : headline,
    ...(explanation.length === 0 ? [] : ['', ...explanation]),
  ];
  if (layout === undefined) return lines.join('\n');
  const calls = layout.lanes
    .flatMap(({ bars }) => bars)
    .toSorted((a, b) => a.number - b.number)
    .map(({ number, operation }) => {
      const { id, description, line, returnLine, isOwn } = operation;
      const when = isOwn
        ? 'the earlier history'
        : `events ${line} to ${returnLine ?? 'the end'}${place(id)}`;
      const role = concurrent.includes(operation) ? ' (concurrent, not part of the proof)' : '';
      return `#${number} ${sanitizeLine(description)}: ${when}${role}`;
    });
  // Without `start`, a synthetic call shows the state.
  const { counterexample } = failure;
  const states = counterexample?.start && listStartStates(counterexample, POSITION_NOUN);
  if (states) calls.unshift(`The earlier calls left ${sanitizeLine(states.join(' or '))}.`);
  const legend = 'The start and the end of each call are events, numbered in their order.';
  return [...lines, '', ...timelineText(layout, TIMELINE_COLUMNS), '', ...calls, legend].join('\n');
}

export function renderViolationPage(violation: Violation): string {
  const { failure } = violation;
  const title = 'Not linearizable';
  const layout = layOut(violation);
  const text = describeViolation(violation);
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
