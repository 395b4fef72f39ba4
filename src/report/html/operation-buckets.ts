import {
  type ChartData,
  type LatencyDensityGrid,
  OPERATION_OUTCOMES,
  type ThroughputSeries,
} from '../browser/data.ts';
import type { HistoryEvent } from '../../../checker/index.ts';

/** Above this number of operations, the page shows a density instead of individual points. */
export const SCATTER_POINTS_MAX = 20_000;
/** The maximum number of time intervals. Beyond it, adjacent intervals are merged. */
const TIME_BUCKETS_MAX = 480;
const INITIAL_BUCKET_WIDTH_NS = 1_000_000;
const LATENCY_BUCKETS_PER_DECADE = 10;
/** The latency rows range from one microsecond to a thousand seconds. */
const LATENCY_BUCKETS_MAX = 9 * LATENCY_BUCKETS_PER_DECADE;
/** The maximum number of distinct functions. Further functions are grouped together. */
const CHARTED_FUNCTIONS_MAX = 12;
const OTHER_FUNCTIONS_LABEL = '(others)';

/** Counts operations by time, latency and kind, with bounded memory. */
export class TimeLatencyHistogram {
  readonly #functions: string[] = [];
  readonly #points = {
    timeUs: [] as number[],
    latencyUs: [] as number[],
    kind: [] as number[],
    line: [] as number[],
  };
  #cells = new Map<number, number>();
  #widthNs = INITIAL_BUCKET_WIDTH_NS;
  #first: number | undefined;
  #last = 0;
  #total = 0;
  /** The final reads are no part of the load, and would dwarf it in the throughput. */
  readonly #loadEndNs: number;

  constructor(loadEndNs: number = Infinity) {
    this.#loadEndNs = loadEndNs;
  }

  recordOperation(invoke: HistoryEvent, completion: HistoryEvent): void {
    const outcome = OPERATION_OUTCOMES.findIndex((one) => one === completion.type);
    if (outcome < 0) return;
    const kind = this.#functionIndexOf(invoke.f) * OPERATION_OUTCOMES.length + outcome;
    const latencyNs = Math.max(0, completion.time - (invoke.intended ?? invoke.time));
    if (++this.#total <= SCATTER_POINTS_MAX) {
      this.#points.timeUs.push(Math.round(completion.time / 1e3));
      this.#points.latencyUs.push(Math.round(latencyNs / 1e3));
      this.#points.kind.push(kind);
      this.#points.line.push(invoke.index + 1);
    }
    let time = Math.floor(completion.time / this.#widthNs);
    this.#first = Math.min(this.#first ?? time, time);
    this.#last = Math.max(this.#last, time);
    while (this.#last - this.#first >= TIME_BUCKETS_MAX) {
      this.#doubleBucketWidth();
      time = Math.floor(completion.time / this.#widthNs);
    }
    const cell = encodeBucketKey(time, latencyBucketIndex(latencyNs), kind);
    this.#cells.set(cell, (this.#cells.get(cell) ?? 0) + 1);
  }

  /** The end of the last interval that has an operation. */
  get endNs(): number {
    return (this.#last + 1) * this.#widthNs;
  }

  get isEmpty(): boolean {
    return this.#total === 0;
  }

  toChartData(): Pick<ChartData, 'functions' | 'points' | 'density' | 'throughput'> {
    const hasPoints = this.#total <= SCATTER_POINTS_MAX;
    return {
      functions: this.#functions,
      points: hasPoints ? this.#points : null,
      density: hasPoints ? null : this.#buildDensityGrid(),
      throughput: this.#computeThroughput(),
    };
  }

  #functionIndexOf(f: string): number {
    const known = this.#functions.indexOf(f);
    if (known >= 0) return known;
    const isLast = this.#functions.length >= CHARTED_FUNCTIONS_MAX - 1;
    if (this.#functions.length < CHARTED_FUNCTIONS_MAX)
      this.#functions.push(isLast ? OTHER_FUNCTIONS_LABEL : f);
    return this.#functions.length - 1;
  }

  #doubleBucketWidth(): void {
    this.#widthNs *= 2;
    const cells = new Map<number, number>();
    for (const [cell, count] of this.#cells) {
      const { time, row, kind } = decodeBucketKey(cell);
      const wider = encodeBucketKey(Math.floor(time / 2), row, kind);
      cells.set(wider, (cells.get(wider) ?? 0) + count);
    }
    this.#cells = cells;
    this.#first = Math.floor((this.#first ?? 0) / 2);
    this.#last = Math.floor(this.#last / 2);
  }

  #buildDensityGrid(): LatencyDensityGrid {
    const cells = Array.from(this.#cells, ([cell, count]) => ({ ...decodeBucketKey(cell), count }));
    return {
      widthNs: this.#widthNs,
      rowsPerDecade: LATENCY_BUCKETS_PER_DECADE,
      time: cells.map(({ time }) => time),
      row: cells.map(({ row }) => row),
      kind: cells.map(({ kind }) => kind),
      count: cells.map(({ count }) => count),
    };
  }

  #computeThroughput(): ThroughputSeries {
    const first = this.#first ?? 0;
    // Throughput uses wider intervals, which would otherwise hold too few operations.
    const step = 4;
    const start = Math.floor(first / step);
    // The interval in which the load ends contains final reads too.
    const end = Math.min(
      Math.floor(this.#last / step) + 1,
      Math.floor(this.#loadEndNs / this.#widthNs / step),
    );
    const length = Math.max(0, end - start);
    const empty = (): number[] => Array.from({ length }, () => 0);
    const counts = { ok: empty(), fail: empty(), info: empty() };
    for (const [cell, count] of this.#cells) {
      const { time, kind } = decodeBucketKey(cell);
      const of = counts[OPERATION_OUTCOMES[kind % OPERATION_OUTCOMES.length] ?? 'ok'];
      const at = Math.floor(time / step) - start;
      if (at < length) of[at] = (of[at] ?? 0) + count;
    }
    return { widthNs: this.#widthNs * step, first: start, counts };
  }
}

const FUNCTION_OUTCOME_PAIRS_MAX = CHARTED_FUNCTIONS_MAX * OPERATION_OUTCOMES.length;

function latencyBucketIndex(latencyNs: number): number {
  const row = Math.floor(Math.log10(Math.max(1, latencyNs / 1e3)) * LATENCY_BUCKETS_PER_DECADE);
  return Math.min(LATENCY_BUCKETS_MAX - 1, row);
}

function encodeBucketKey(time: number, row: number, kind: number): number {
  return (time * LATENCY_BUCKETS_MAX + row) * FUNCTION_OUTCOME_PAIRS_MAX + kind;
}

function decodeBucketKey(cell: number): Readonly<Record<'time' | 'row' | 'kind', number>> {
  const position = Math.floor(cell / FUNCTION_OUTCOME_PAIRS_MAX);
  return {
    time: Math.floor(position / LATENCY_BUCKETS_MAX),
    row: position % LATENCY_BUCKETS_MAX,
    kind: cell % FUNCTION_OUTCOME_PAIRS_MAX,
  };
}
