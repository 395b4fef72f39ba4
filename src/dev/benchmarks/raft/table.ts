import { formatTable } from '../../../report/text/table.ts';
import type { AggregatedMeasurements, MedianAndRange } from './figures.ts';
import type { Measurement } from './load.ts';

/** This note accompanies every ratio to etcd. */
export const ETCD_GATEWAY_NOTE =
  "Ratios are to etcd's JSON gateway: etcd's own gRPC clients are up to 2.2 × faster than it.";

const METRIC_COLUMNS = ['req/s', 'p50 ms', 'p99 ms', 'server µs', 'client µs', 'per fsync'];
const COLUMNS = ['operation', 'conns', 'system', ...METRIC_COLUMNS];
const HEADER_ROWS = [
  [...COLUMNS.map(() => ''), "of etcd's", "of etcd's"],
  [...COLUMNS, 'throughput', 'p99'],
];

/** Formats the head and the rows of these combinations. */
export function formatTableRows(...all: readonly AggregatedMeasurements[]): string {
  const rows = [...HEADER_ROWS, ...all.flatMap(buildRows)];
  return formatTable(rows, { alignRight: (column) => column > 2 }).join('\n');
}

/** Builds one row for each system, and marks a disturbed combination with `*`. */
function buildRows(figures: AggregatedMeasurements): string[][] {
  const { combination, gong, etcd, other, bare, throughputToEtcd, p99ToEtcd } = figures;
  const { throughputToBare, throughputToOther } = figures;
  const mark = figures.quiet === 0 ? ' *' : '';
  const share =
    throughputToBare === undefined ? '' : `${Math.round(100 * throughputToBare.median)} % of it`;
  const rows = [
    [
      combination.operation,
      String(combination.connections) + mark,
      ...formatMeasurementCells('gong', gong),
      formatMedianAndRange(throughputToEtcd),
      formatMedianAndRange(p99ToEtcd),
    ],
  ];
  if (etcd !== undefined) rows.push(['', '', ...formatMeasurementCells('etcd', etcd)]);
  if (other !== undefined) {
    const ratio = `${formatMedianAndRange(throughputToOther)} of it`;
    rows.push(['', '', ...formatMeasurementCells('other gong', other), ratio]);
  }
  return [...rows, ['', '', ...formatMeasurementCells('bare node:http', bare), share]];
}

function formatMeasurementCells(name: string, measured: Measurement): string[] {
  const { requestsPerSync } = measured;
  return [
    name,
    String(Math.round(measured.requestsPerSecond)),
    measured.p50Ms.toFixed(2),
    measured.p99Ms.toFixed(2),
    measured.serverMicroseconds.toFixed(1),
    measured.generatorMicroseconds.toFixed(1),
    requestsPerSync === undefined ? '' : requestsPerSync.toFixed(1),
  ];
}

function formatMedianAndRange(found: MedianAndRange | undefined): string {
  if (found === undefined) return '';
  const { median, min, max } = found;
  return `${median.toFixed(2)} (${min.toFixed(2)}..${max.toFixed(2)})`;
}
