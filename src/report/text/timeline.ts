import { printable, shortened } from '../markdown.ts';
import { labelOf, timelineOf, type Bar, type Timeline } from '../failure/timeline.ts';
import type { ReportedFailure } from '../../results/verdict.ts';

/** The minimum number of columns between two events. */
const GAP = 3;
/** The maximum timeline width in Markdown documents. */
const WIDTH_MAX = 118;
const LABEL_MAX = 28;
const DRAWN_MAX = 12;

/**
 * Draws a timeline as text: `|write 1|` for a completed operation, `(write 1)` if the proof does
 * not need its result, and `|write 1 ~~~>` if it never completed. Numbers replace labels that do
 * not fit.
 */
export function timelineText(timeline: Timeline, widthMax: number = WIDTH_MAX): readonly string[] {
  return withLabels(timeline, widthMax) ?? withNumbers(timeline);
}

/** @returns undefined if the labels make the timeline too wide */
function withLabels(timeline: Timeline, widthMax: number): readonly string[] | undefined {
  const lines = drawn(timeline, (bar) => shortened(printable(labelOf(bar)), LABEL_MAX));
  return lines.some((line) => line.length > widthMax) ? undefined : lines;
}

function withNumbers(timeline: Timeline): readonly string[] {
  return drawn(timeline, ({ number }) => `#${number}`);
}

/** Draws a counterexample for a terminal, unless it has too few or too many operations. */
export function drawnFailure(
  { counterexample, couldNotPlace }: ReportedFailure,
  widthMax: number,
): readonly string[] {
  const operations = counterexample?.operations ?? [];
  if (operations.length < 2 || operations.length > DRAWN_MAX) return [];
  const timeline = timelineOf(operations, couldNotPlace.id);
  const labelled = withLabels(timeline, widthMax);
  if (labelled !== undefined) return labelled;
  const lines = withNumbers(timeline);
  if (lines.some((line) => line.length > widthMax)) return [];
  const bars = timeline.lanes.flatMap((lane) => lane.bars);
  const names = bars
    .toSorted((a, b) => a.number - b.number)
    .map((bar) => `#${bar.number} ${printable(labelOf(bar))}`);
  return [...lines, names.join(', ')];
}

function drawn({ lanes, instants }: Timeline, label: (bar: Bar) => string): readonly string[] {
  const columns = columnsOf({ lanes, instants }, label);
  const width = (columns.at(-1) ?? 0) + 1;
  const bars = lanes.flatMap((lane) => lane.bars);
  const until = Math.max(
    width,
    ...bars.map((bar) => (columns[bar.begin] ?? 0) + label(bar).length + 5),
  );
  const margin = Math.max(...lanes.map(({ title }) => title.length));
  return lanes.map(({ title, bars: its }) => {
    let line = '';
    for (const bar of its) {
      const begin = columns[bar.begin] ?? 0;
      const end = bar.end === undefined ? until : (columns[bar.end] ?? begin);
      const room = end - begin - 1;
      const [left, right] = bar.operation.isWeak ? '()' : '||';
      const text =
        bar.end === undefined
          ? `|${`${label(bar)} `.padEnd(room - 1, '~')}>`
          : `${left}${label(bar).padEnd(room, ' ')}${right}`;
      line = line.padEnd(begin) + text;
    }
    return `${title.padEnd(margin)}  ${line}`.trimEnd();
  });
}

/** Returns the column of each event, so that every bar fits its label. */
function columnsOf({ lanes, instants }: Timeline, label: (bar: Bar) => string): readonly number[] {
  const endingAt = new Map(lanes.flatMap(({ bars }) => bars).map((bar) => [bar.end, bar]));
  const columns: number[] = [];
  for (let place = 0; place < instants.length; place++) {
    const before = place === 0 ? 0 : (columns[place - 1] ?? 0) + GAP;
    const bar = endingAt.get(place);
    const room = bar === undefined ? 0 : (columns[bar.begin] ?? 0) + label(bar).length + 1;
    columns.push(Math.max(before, room));
  }
  return columns;
}
