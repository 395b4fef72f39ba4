import { assertNever } from '../../../lib/assert.ts';
import type { Cell, CellFigures } from './figures.ts';
import { formatPercent } from '../../../lib/text.ts';

export interface Goal {
  readonly says: string;
  /** Whether missing the goal fails the benchmark. */
  readonly isMust: boolean;
  readonly isMet: boolean;
}

interface Wanted {
  readonly throughput: number;
  readonly p99: number | undefined;
}

/** The targets for writes, as ratios to etcd, by number of connections. */
const WRITES: Readonly<Record<number, Wanted>> = {
  1: { throughput: 2, p99: 0.6 },
  16: { throughput: 3.3, p99: 0.4 },
  64: { throughput: 3.8, p99: 0.35 },
  256: { throughput: 4, p99: 0.4 },
};
const LINEARIZABLE_READS: Readonly<Record<number, Wanted>> = {
  1: { throughput: 3, p99: 0.3 },
  16: { throughput: 5.5, p99: 0.3 },
  64: { throughput: 5.5, p99: 0.3 },
  256: { throughput: 5, p99: 0.3 },
};
/**
 * Stale reads must reach this multiple of etcd's serializable reads, or this share of the ceiling.
 */
const STALE_READS = { throughput: 4, ofCeiling: 0.7 };
/** The required batching of writes. */
const MUST = { connections: 64, writesPerSync: 25 };
/** The required throughput of linearizable reads, as a share of the bare server's throughput. */
const READS_OF_CEILING = 0.75;
/** Two checkouts of the same commit may differ by this ratio. */
const SAME = 0.95;

/** Evaluates the goals that apply to this combination. */
export function goalsOf(figures: CellFigures): readonly Goal[] {
  return [...goalsOfOperation(figures), ...againstOther(figures)];
}

function goalsOfOperation(figures: CellFigures): readonly Goal[] {
  const { operation, connections } = figures.cell;
  switch (operation) {
    case 'write':
      return [...againstEtcd(figures, WRITES[connections]), ...musts(figures)];
    case 'linearizable read':
      return [
        ...againstEtcd(figures, LINEARIZABLE_READS[connections]),
        ...againstCeiling(figures, READS_OF_CEILING),
      ];
    case 'stale read':
      return staleReads(figures);
    default:
      return assertNever(operation);
  }
}

function named({ cell }: CellFigures): string {
  return `${cell.operation}s at ${cell.connections}`;
}

function againstEtcd(figures: CellFigures, wanted: Wanted | undefined): Goal[] {
  const { throughputToEtcd, p99ToEtcd } = figures;
  if (wanted === undefined || throughputToEtcd === undefined) return [];
  const goals: Goal[] = [
    {
      says: `${named(figures)}: ${throughputToEtcd.median.toFixed(2)} of ${wanted.throughput} × etcd's throughput`,
      isMust: false,
      isMet: throughputToEtcd.median >= wanted.throughput,
    },
  ];
  if (wanted.p99 === undefined || p99ToEtcd === undefined) return goals;
  goals.push({
    says: `${named(figures)}: p99 ${p99ToEtcd.median.toFixed(2)} of etcd's, at most ${wanted.p99}`,
    isMust: false,
    isMet: p99ToEtcd.median <= wanted.p99,
  });
  return goals;
}

/** Returns whether this combination has a required goal. */
export function hasMust({ operation, connections }: Cell): boolean {
  return operation === 'write' && connections === MUST.connections;
}

function againstCeiling(figures: CellFigures, wanted: number): Goal[] {
  const { throughputToBare, cell } = figures;
  if (throughputToBare === undefined || cell.connections !== MUST.connections) return [];
  const share = throughputToBare.median;
  return [
    {
      says: `${named(figures)}: ${formatPercent(share, 0)} of the ceiling, at least ${formatPercent(wanted, 0)}`,
      isMust: true,
      isMet: share >= wanted,
    },
  ];
}

function againstOther(figures: CellFigures): Goal[] {
  const ratio = figures.throughputToOther?.median;
  if (ratio === undefined) return [];
  return [
    {
      says: `${named(figures)}: ${ratio.toFixed(2)} of the other Gong's throughput, at least ${SAME}`,
      isMust: true,
      isMet: ratio >= SAME,
    },
  ];
}

function musts(figures: CellFigures): Goal[] {
  if (!hasMust(figures.cell)) return [];
  const { requestsPerSync = 0 } = figures.gong;
  return [
    {
      says: `${named(figures)}: ${requestsPerSync.toFixed(1)} writes per fsync, at least ${MUST.writesPerSync}`,
      isMust: true,
      isMet: requestsPerSync >= MUST.writesPerSync,
    },
  ];
}

function staleReads(figures: CellFigures): Goal[] {
  const { throughputToEtcd, throughputToBare } = figures;
  if (throughputToBare === undefined) return [];
  const ceiling = `${formatPercent(throughputToBare.median, 0)} of the ceiling`;
  const ratio =
    throughputToEtcd === undefined ? '' : `${throughputToEtcd.median.toFixed(2)} × etcd's and `;
  return [
    {
      says:
        `${named(figures)}: ${ratio}${ceiling}; wanted ${STALE_READS.throughput} × ` +
        `or ${100 * STALE_READS.ofCeiling} %`,
      isMust: false,
      isMet:
        (throughputToEtcd?.median ?? 0) >= STALE_READS.throughput ||
        throughputToBare.median >= STALE_READS.ofCeiling,
    },
  ];
}
