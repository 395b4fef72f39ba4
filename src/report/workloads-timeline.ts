import type { RunStatisticsSnapshot } from '../analysis/statistics/snapshot.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { SECOND } from '../lib/duration.ts';
import { workloadSubdirectory } from '../results/workloads.ts';
import type { Chart, ChartGuide, ChartPoint, ChartSeries } from './browser/chart-data.ts';
import { nameCoveredViolations } from './text/excuses.ts';
import type { WorkloadResults } from './workloads.ts';

const CHARTED_FAULTS_MAX = 500;
/** The labels of more faults would cover each other. */
const [NAMED_FAULTS_MAX, NUMBERED_FAULTS_MAX] = [6, 15];
const POINTS_PER_WORKLOAD_MAX = 300;

/** Draws the throughput of every workload over the faults that they share. */
export function buildWorkloadsTimeline(
  workloads: readonly WorkloadResults[],
  records: readonly FaultRecord[],
): Chart {
  const faults = records.filter((one) => one.outcome === 'injected').slice(0, CHARTED_FAULTS_MAX);
  const guides = faults.map(({ fault, kind, startedNs, healedNs }): ChartGuide => {
    const label = faults.length <= NAMED_FAULTS_MAX ? `${fault + 1} ${kind}` : `${fault + 1}`;
    const span = { axis: 'x', from: startedNs / SECOND, to: healedNs / SECOND } as const;
    return faults.length <= NUMBERED_FAULTS_MAX ? { ...span, label } : span;
  });
  return {
    title: 'Throughput by workload',
    ...(faults.length > 0 && { note: 'The shaded periods are the faults that are listed below.' }),
    isWide: true,
    x: { label: 'seconds since the start of the run' },
    y: { label: 'ok operations per second', includes: [0] },
    guides,
    series: [
      ...workloads.map(({ name, statistics }): ChartSeries => ({
        name,
        marks: 'line',
        points: statistics === undefined ? [] : listThroughput(statistics),
      })),
      { name: 'example of a violation', marks: 'dots', points: workloads.flatMap(listViolations) },
    ],
  };
}

/** Marks the operation that observed the example of each diagnosis, and links it to its report. */
function listViolations({ name, outcome }: WorkloadResults): readonly ChartPoint[] {
  return (outcome?.diagnoses ?? []).flatMap(({ title, operations, line, isExcused, counts }) => {
    const observer = operations.find((one) => one.line === line) ?? operations.at(-1);
    if (observer === undefined) return [];
    return {
      x: observer.invokeTime / SECOND,
      y: 0,
      description: `${name}: ${title}${isExcused ? ` (${nameCoveredViolations({ outcome }, counts)})` : ''}`,
      href: `${workloadSubdirectory(name)}/report.html`,
    };
  });
}

/** Omits the intervals that the load covers only in part, whose throughput would seem to drop. */
function listThroughput({ series, startNs, endNs }: RunStatisticsSnapshot): readonly ChartPoint[] {
  const intervals = Math.ceil((endNs - startNs) / series.intervalNs);
  const widthNs = series.intervalNs * Math.max(1, Math.ceil(intervals / POINTS_PER_WORKLOAD_MAX));
  const byStart = Map.groupBy(series.points, (one) => Math.floor(one.startNs / widthNs) * widthNs);
  return [...byStart]
    .filter(([fromNs]) => fromNs >= startNs && fromNs + widthNs <= endNs)
    .toSorted(([a], [b]) => a - b)
    .map(([fromNs, points]) => ({
      x: (fromNs + widthNs / 2) / SECOND,
      y: (points.reduce((sum, { ok }) => sum + ok, 0) * SECOND) / widthNs,
    }));
}
