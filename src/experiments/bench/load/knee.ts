import { fellBehind, type Figures, hasTooManyErrors } from './figures.ts';

export const QUANTILES = ['p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
export type Quantile = (typeof QUANTILES)[number];

/** A latency that must not be reached. */
export interface Bound {
  /** As the user wrote it: `p99 < 20ms`. */
  readonly text: string;
  readonly quantile: Quantile;
  readonly limitNs: number;
  /** The highest error rate that still satisfies the bound, from 0 to 1. */
  readonly maxErrorRate: number;
}

/** Why a rate did not satisfy a bound. `backlog`: operations completed more slowly than they were due. */
export type KneeReason = 'errors' | 'latency' | 'backlog';

/** How often the gap between the last good rate and the first bad one is halved: 9 % of it are left. */
const HALVINGS = 3;
/** No client of Gong reaches it. */
const RATE_MAX = 1_000_000;

/** The highest rate that was seen to keep a bound, and the lowest above it that did not. */
export interface Knee {
  readonly operation: string;
  readonly connections: number;
  readonly bound: string;
  /** Null when even the first rate broke it. */
  readonly keptPerSecond: number | null;
  /** Null when none broke it. */
  readonly brokenPerSecond: number | null;
  /** Every reason that applies at `brokenPerSecond`; empty when no rate broke the bound. */
  readonly brokenBy: readonly KneeReason[];
}

/** Looks for the knee: doubles the rate until the bound breaks, then halves the gap. */
export class KneeSearch {
  readonly #bound: Bound;
  #kept: number | undefined;
  #broken: number | undefined;
  #brokenBy: readonly KneeReason[] = [];
  #halvings = 0;
  #next: number;

  constructor(bound: Bound, firstPerSecond: number) {
    this.#bound = bound;
    this.#next = firstPerSecond;
  }

  /** The rate to measure now; undefined when the knee is found. */
  get next(): number | undefined {
    const isOver = this.#halvings > HALVINGS || this.#next > RATE_MAX;
    return isOver || (this.#broken !== undefined && this.#kept === undefined)
      ? undefined
      : this.#next;
  }

  /** Takes what was measured at the rate `next`. */
  take(figures: Figures): void {
    const reasons = findReasons(this.#bound, figures);
    if (reasons.length === 0) this.#kept = this.#next;
    else {
      this.#broken = this.#next;
      this.#brokenBy = reasons;
    }
    if (this.#broken === undefined) {
      this.#next *= 2;
      return;
    }
    this.#halvings += 1;
    // Rates are compared by their ratio.
    this.#next = Math.round(Math.sqrt((this.#kept ?? 0) * this.#broken));
  }

  get found(): Omit<Knee, 'operation' | 'connections'> {
    return {
      bound: this.#bound.text,
      keptPerSecond: this.#kept ?? null,
      brokenPerSecond: this.#broken ?? null,
      brokenBy: this.#brokenBy,
    };
  }
}

function findReasons(bound: Bound, figures: Figures): readonly KneeReason[] {
  const { latency } = figures;
  const reasons: KneeReason[] = [];
  if (hasTooManyErrors(figures, bound.maxErrorRate)) reasons.push('errors');
  if (latency[`${bound.quantile}Ns`] >= bound.limitNs) reasons.push('latency');
  // No rate satisfies a bound without a successful operation.
  if (fellBehind(figures) || (latency.count === 0 && reasons.length === 0)) reasons.push('backlog');
  return reasons;
}
