import type { CombinationFigures, Spread } from './figures.ts';
import type { Measurement } from './load.ts';

/** This note accompanies every ratio to etcd. */
export const GATEWAY_NOTE =
  "Ratios are to etcd's JSON gateway: etcd's own gRPC clients are up to 2.2 × faster than it.";

const COLUMNS = [
  ['operation', 18],
  ['conns', 6],
  ['system', 16],
  ['req/s', 8],
  ['p50 ms', 8],
  ['p99 ms', 8],
  ['server µs', 10],
  ['client µs', 10],
  ['per fsync', 10],
  ['throughput', 20],
  ['p99', 20],
] as const;

function line(cells: readonly string[]): string {
  return cells
    .map((cell, i) => {
      const width = COLUMNS[i]?.[1] ?? 0;
      return i < 3 ? cell.padEnd(width) : cell.padStart(width);
    })
    .join(' ')
    .trimEnd();
}

export function formatTableHead(): string {
  const above = COLUMNS.map(([name]) =>
    name === 'throughput' || name === 'p99' ? "of etcd's" : '',
  );
  return `${line(above)}\n${line(COLUMNS.map(([name]) => name))}`;
}

/** Formats one line for each system, and marks a disturbed combination with `*`. */
export function formatTableRows(figures: CombinationFigures): string {
  const { combination, gong, etcd, other, bare, throughputToEtcd, p99ToEtcd } = figures;
  const { throughputToBare, throughputToOther } = figures;
  const mark = figures.quiet === 0 ? ' *' : '';
  const share =
    throughputToBare === undefined ? '' : `${Math.round(100 * throughputToBare.median)} % of it`;
  const rows = [
    [
      combination.operation,
      String(combination.connections) + mark,
      ...formatColumns('gong', gong),
      formatSpread(throughputToEtcd),
      formatSpread(p99ToEtcd),
    ],
    ...(etcd === undefined ? [] : [['', '', ...formatColumns('etcd', etcd)]]),
    ...(other === undefined
      ? []
      : [
          [
            '',
            '',
            ...formatColumns('other gong', other),
            `${formatSpread(throughputToOther)} of it`,
          ],
        ]),
    ['', '', ...formatColumns('bare node:http', bare), share],
  ];
  return rows.map(line).join('\n');
}

function formatColumns(name: string, measured: Measurement): string[] {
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

function formatSpread(found: Spread | undefined): string {
  if (found === undefined) return '';
  const { median, min, max } = found;
  return `${median.toFixed(2)} (${min.toFixed(2)}..${max.toFixed(2)})`;
}
