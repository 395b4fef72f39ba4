import { availableParallelism } from 'node:os';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { CoverageCounts } from '../coverage/names.ts';
import { addCounts, zeroCounts } from '../coverage/coverage.ts';
import type { AvailabilityStats } from '../liveness/availability.ts';
import type { Violation } from '../violation.ts';
import { SeedWorker, type SeedWorkerOptions } from './pool.ts';
import { combineRunDigests, type SeedRunSummary } from './run-seed.ts';
import type { Scenario } from './scenario.ts';
import { drawScenario } from './swarm/swarm.ts';
import { constrainForDefect } from './planted.ts';

export interface SearchProgress {
  /** The number of finished seeds. */
  readonly done: number;
  /** The simulated time of all finished and running seeds. */
  readonly simulatedNs: number;
  readonly wallNs: number;
}

export interface SearchOptions extends SeedWorkerOptions {
  /** The seeds in search order. The sequence may be infinite if there is a time budget. */
  readonly seeds: Iterable<string>;
  /** Defaults to one thread per core. */
  readonly threads?: number | undefined;
  /** Stops the search immediately. Finished seeds still count. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: SearchProgress) => void) | undefined;
  /** The wall-clock time after which no further seed starts. */
  readonly budgetNs?: number | undefined;
}

export interface SearchFailure {
  readonly seed: string;
  readonly scenario: Scenario;
  readonly violation: Violation;
}

export interface SearchResult {
  /** The number of finished seeds, up to and including the failing one. */
  readonly ran: number;
  /** The first failure in seed order. */
  readonly firstFailure: SearchFailure | undefined;
  readonly simulatedNs: number;
  readonly cpuNs: number;
  readonly wallNs: number;
  readonly events: number;
  readonly operations: number;
  /** The sums over all seeds. */
  readonly coverage: CoverageCounts;
  /** The sums over all seeds, and the longest leaderless time. */
  readonly liveness: AvailabilityStats;
  /** The number of keys whose history check gave up. */
  readonly undecided: number;
  readonly isInterrupted: boolean;
  /** A hash of all runs in order, identical for any thread count and on every machine. */
  readonly digest: string;
  /** The outcome of each seed, in order. */
  readonly outcomes: readonly SeedRunSummary[];
}

/**
 * Runs seeds on several threads until one fails, all are done or the time is up. The result is
 * independent of the thread count: seeds start in order, and all seeds before a failing one are
 * finished before it is reported.
 *
 * @throws the error of `SeedWorker.run` for the first seed that throws
 */
export async function searchSeeds(options: SearchOptions): Promise<SearchResult> {
  const began = performance.now();
  const wallNs = (): number => Math.round((performance.now() - began) * MILLISECOND);
  const search = new SeedSearchCoordinator(options, wallNs);
  await using workers = new AsyncDisposableStack();
  const threads = Math.max(1, options.threads ?? availableParallelism());
  const working = Array.from({ length: threads }, async (_, number) => {
    const worker = new SeedWorker(options, (simulatedNs) =>
      search.onWorkerProgress(number, simulatedNs),
    );
    await search.runSeedsOnWorker(number, workers.use(worker));
  });
  await Promise.race([Promise.all(working), search.whenFinished]);
  return search.buildResult();
}

interface FinishedSeed {
  readonly index: number;
  readonly outcome: SeedRunSummary;
}

/** The shared state of a search, which hands out seeds to the workers. */
class SeedSearchCoordinator {
  readonly #options: SearchOptions;
  readonly #wallNs: () => number;
  readonly #seeds: Iterator<string>;
  #taken = 0;
  /** The lowest index of a failed seed. */
  #failed = Infinity;
  /** The error of the lowest-indexed seed that threw. */
  #error: { readonly index: number; readonly error: unknown } | undefined;
  readonly #ended: FinishedSeed[] = [];
  /** The running seed of each worker and its progress. */
  readonly #running = new Map<number, { readonly index: number; simulatedNs: number }>();
  readonly #over = Promise.withResolvers<void>();

  constructor(options: SearchOptions, wallNs: () => number) {
    this.#options = options;
    this.#wallNs = wallNs;
    this.#seeds = options.seeds[Symbol.iterator]();
    const { signal } = options;
    if (signal?.aborted === true) this.#over.resolve();
    signal?.addEventListener('abort', () => this.#over.resolve(), { once: true });
  }

  /** Resolves when the running seeds can no longer affect the result, or the search is aborted. */
  get whenFinished(): Promise<void> {
    return this.#over.promise;
  }

  async runSeedsOnWorker(number: number, worker: SeedWorker): Promise<void> {
    for (;;) {
      const seed = this.#nextSeed();
      if (seed === undefined) return;
      const index = this.#taken++;
      this.#running.set(number, { index, simulatedNs: 0 });
      try {
        const outcome = await worker.run(seed);
        this.#ended.push({ index, outcome });
        if (outcome.violation !== undefined) this.#failed = Math.min(this.#failed, index);
      } catch (error) {
        // The error comes from terminating the threads after the search ended.
        if (this.#options.signal?.aborted === true || this.#isFirstFailureFinal()) return;
        if (index < this.#failed) this.#error = { index, error };
        this.#failed = Math.min(this.#failed, index);
      }
      this.#running.delete(number);
      this.#reportProgress();
      if (this.#isFirstFailureFinal()) this.#over.resolve();
    }
  }

  onWorkerProgress(number: number, simulatedNs: number): void {
    const running = this.#running.get(number);
    if (running === undefined) return;
    running.simulatedNs = simulatedNs;
    this.#reportProgress();
  }

  buildResult(): SearchResult {
    if (this.#error?.index === this.#failed) throw this.#error.error;
    const counted = this.#ended
      .filter(({ index }) => index <= this.#failed)
      .toSorted((a, b) => a.index - b.index)
      .map(({ outcome }) => outcome);
    const sum = (of: (outcome: SeedRunSummary) => number): number =>
      counted.reduce((total, outcome) => total + of(outcome), 0);
    const coverage = zeroCounts();
    for (const outcome of counted) addCounts(coverage, outcome.coverage);
    const last = counted.at(-1);
    const { constraints, signal } = this.#options;
    return {
      ran: counted.length,
      firstFailure:
        last?.violation === undefined
          ? undefined
          : {
              seed: last.seed,
              scenario: drawScenario(last.seed, constraints),
              violation: last.violation,
            },
      simulatedNs: sum(({ simulatedNs }) => simulatedNs),
      cpuNs: sum(({ cpuNs }) => cpuNs),
      wallNs: this.#wallNs(),
      events: sum(({ events }) => events),
      operations: sum(({ operations }) => operations),
      coverage,
      liveness: {
        requests: sum(({ liveness }) => liveness.requests),
        failedRequests: sum(({ liveness }) => liveness.failedRequests),
        elections: sum(({ liveness }) => liveness.elections),
        needlessElections: sum(({ liveness }) => liveness.needlessElections),
        leaderlessNsMax: counted.reduce(
          (max, { liveness }) => Math.max(max, liveness.leaderlessNsMax),
          0,
        ),
      },
      undecided: sum(({ undecided }) => undecided),
      isInterrupted: signal?.aborted === true,
      digest: combineRunDigests(counted),
      outcomes: counted,
    };
  }

  #nextSeed(): string | undefined {
    const { budgetNs = Infinity, signal } = this.#options;
    if (signal?.aborted === true || this.#failed < Infinity) return undefined;
    if (this.#wallNs() >= budgetNs) return undefined;
    const next = this.#seeds.next();
    return next.done === true ? undefined : next.value;
  }

  /** Returns whether a seed has failed and all earlier seeds have finished. */
  #isFirstFailureFinal(): boolean {
    if (this.#failed === Infinity) return false;
    return this.#running.values().every(({ index }) => index > this.#failed);
  }

  #reportProgress(): void {
    const { onProgress } = this.#options;
    if (onProgress === undefined) return;
    let simulatedNs = 0;
    for (const { outcome } of this.#ended) simulatedNs += outcome.simulatedNs;
    for (const running of this.#running.values()) simulatedNs += running.simulatedNs;
    onProgress({ done: this.#ended.length, simulatedNs, wallNs: this.#wallNs() });
  }
}

/** The result of a search for one planted bug. */
export interface DefectSearchResult {
  readonly defect: string;
  /** The failure, or undefined if the bug was not found within the budget. */
  readonly found: SearchFailure | undefined;
  /** The number of seeds run, including the failing one. */
  readonly seeds: number;
  readonly simulatedNs: number;
  readonly cpuNs: number;
  readonly wallNs: number;
  readonly isInterrupted: boolean;
}

const DEFECT_SEARCH_BUDGET_NS = 60 * SECOND;

/**
 * Searches seeds 1, 2, 3, … for a planted bug until one fails.
 *
 * @param defect - a name in `DEFECTS`
 * @param options - `budgetNs` is wall-clock time and defaults to 60 s
 */
export async function searchForDefect(
  defect: string,
  options: Omit<SearchOptions, 'seeds' | 'defect'> = {},
): Promise<DefectSearchResult> {
  const { ran, firstFailure, simulatedNs, cpuNs, wallNs, isInterrupted } = await searchSeeds({
    budgetNs: DEFECT_SEARCH_BUDGET_NS,
    ...options,
    constraints: constrainForDefect(defect, options.constraints),
    seeds: generateSeedSequence(),
    defect,
  });
  return { defect, found: firstFailure, seeds: ran, simulatedNs, cpuNs, wallNs, isInterrupted };
}

function* generateSeedSequence(): Generator<string> {
  for (let seed = 1; ; seed++) yield String(seed);
}
