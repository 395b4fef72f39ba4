import { sanitizeLine, truncate } from '../markdown.ts';
import {
  formatBarLabel,
  buildTimeline,
  computeEventXPositions,
  type OperationBar,
  type CounterexampleLayout,
} from '../failure/timeline.ts';
import type { NonLinearizableKeyReport } from '../../results/verdict.ts';

const EVENT_GAP_COLUMNS = 3;
const TIMELINE_COLUMNS_MAX = 118;
const LABEL_LENGTH_MAX = 28;
const DRAWN_OPERATIONS_MAX = 12;

/**
 * Draws a timeline as text: `|write 1|` for a completed operation, `(write 1)` if the proof does
 * not need its result, and `|write 1 ~~~>` if it never completed. Numbers replace labels that do
 * not fit.
 */
export function timelineText(
  timeline: CounterexampleLayout,
  widthMax: number = TIMELINE_COLUMNS_MAX,
): readonly string[] {
  return drawWithLabelledBars(timeline, widthMax) ?? drawWithNumberedBars(timeline);
}

/** @returns undefined if the labels make the timeline too wide */
function drawWithLabelledBars(
  timeline: CounterexampleLayout,
  widthMax: number,
): readonly string[] | undefined {
  const lines = drawLanes(timeline, (bar) =>
    truncate(sanitizeLine(formatBarLabel(bar)), LABEL_LENGTH_MAX),
  );
  return lines.some((line) => line.length > widthMax) ? undefined : lines;
}

function drawWithNumberedBars(timeline: CounterexampleLayout): readonly string[] {
  return drawLanes(timeline, ({ number }) => `#${number}`);
}

/** Draws a counterexample for a terminal, unless it has too few or too many operations. */
export function drawCounterexample(
  { counterexample, couldNotPlace }: NonLinearizableKeyReport,
  widthMax: number,
): readonly string[] {
  const operations = counterexample?.operations ?? [];
  if (operations.length < 2 || operations.length > DRAWN_OPERATIONS_MAX) return [];
  const timeline = buildTimeline(operations, couldNotPlace.id);
  const labelled = drawWithLabelledBars(timeline, widthMax);
  if (labelled !== undefined) return labelled;
  const lines = drawWithNumberedBars(timeline);
  if (lines.some((line) => line.length > widthMax)) return [];
  const bars = timeline.lanes.flatMap((lane) => lane.bars);
  const names = bars
    .toSorted((a, b) => a.number - b.number)
    .map((bar) => `#${bar.number} ${sanitizeLine(formatBarLabel(bar))}`);
  return [...lines, names.join(', ')];
}

function drawLanes(
  timeline: CounterexampleLayout,
  label: (bar: OperationBar) => string,
): readonly string[] {
  const { lanes } = timeline;
  const spacing = { left: 0, gap: EVENT_GAP_COLUMNS };
  const columns = computeEventXPositions(timeline, spacing, (bar) => label(bar).length + 1);
  const width = (columns.at(-1) ?? 0) + 1;
  const bars = lanes.flatMap((lane) => lane.bars);
  const labelEnds = bars.map((bar) => (columns[bar.begin] ?? 0) + label(bar).length + 5);
  const until = Math.max(width, ...labelEnds);
  const margin = Math.max(...lanes.map(({ title }) => title.length));
  return lanes.map(({ title, bars: its }) => {
    let line = '';
    for (const bar of its) {
      const begin = columns[bar.begin] ?? 0;
      const end = bar.end === undefined ? until : (columns[bar.end] ?? begin);
      const space = end - begin - 1;
      const [left, right] = bar.operation.isWeak ? '()' : '||';
      const text =
        bar.end === undefined
          ? `|${`${label(bar)} `.padEnd(space - 1, '~')}>`
          : `${left}${label(bar).padEnd(space, ' ')}${right}`;
      line = line.padEnd(begin) + text;
    }
    return `${title.padEnd(margin)}  ${line}`.trimEnd();
  });
}
