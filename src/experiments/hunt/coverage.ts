import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { Chart } from '../../report/browser/chart-data.ts';
import { escapedHtml } from '../../report/html/html.ts';
import { renderCharts, renderTable } from '../../report/html/result-page.ts';
import type { Markup } from '../../report/result-page.ts';

/** The contribution of one run to the coverage of a search. */
export interface RunCoverage {
  /** The row of the fault table, such as the workload. */
  readonly subject: string;
  /** The number of injected faults of each kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** The number of cluster states that no earlier run reached. */
  readonly newStates: number;
}

export function countInjectedFaults(faults: readonly FaultRecord[]): RunCoverage['faults'] {
  const injected = faults.filter(({ outcome, isAudit }) => outcome === 'injected' && !isAudit);
  const byKind = Map.groupBy(injected, ({ kind }) => kind);
  return Object.fromEntries(Array.from(byKind, ([kind, own]) => [kind, own.length]));
}

/**
 * Renders the injected faults and the growth of the cluster states.
 *
 * @param names.unit - `run` or `trial`
 */
export function renderCoverage(
  runs: readonly RunCoverage[],
  names: { readonly subject: string; readonly unit: string },
): readonly Markup[] {
  if (runs.length === 0) return [];
  const kinds = [...new Set(runs.flatMap(({ faults }) => Object.keys(faults)))].toSorted();
  const countsOf = (some: readonly RunCoverage[]): readonly number[] =>
    kinds.map((kind) => some.reduce((sum, { faults }) => sum + (faults[kind] ?? 0), 0));
  const table = renderTable({
    label: 'Injected faults',
    columns: [
      { title: names.subject },
      ...[`${names.unit}s`, ...kinds].map((title) => ({ title, isNumeric: true })),
    ],
    rows: Array.from(
      Map.groupBy(runs, ({ subject }) => subject),
      ([subject, own]) => [subject, ...[own.length, ...countsOf(own)].map((n) => String(n || '–'))],
    ),
    isSortable: true,
  });
  const total = countsOf(runs).reduce((sum, count) => sum + count, 0);
  return [
    escapedHtml`<h3>Faults injected: ${total}</h3>`,
    total === 0 ? undefined : table,
    runs.length === 1 ? undefined : renderCharts([buildStateChart(runs, names.unit)]),
  ];
}

function buildStateChart(runs: readonly RunCoverage[], unit: string): Chart {
  let total = 0;
  // The curve changes only at a run with new states, which bounds the number of points.
  const points = runs.flatMap(({ newStates }, i) => {
    total += newStates;
    const isCorner = newStates > 0 || runs[i + 1]?.newStates !== 0;
    return isCorner ? [{ x: i + 1, y: total }] : [];
  });
  return {
    title: `Cluster states reached: ${total}`,
    note: 'A state combines the role, term, lag and faults of each node. While the curve rises, a longer search still reaches new states.',
    x: { label: `${unit}s`, includes: [0, 5] },
    y: { label: 'distinct states', includes: [0, 5] },
    series: [
      { name: 'states', marks: 'line', points: total === 0 ? [] : [{ x: 0, y: 0 }, ...points] },
    ],
  };
}
