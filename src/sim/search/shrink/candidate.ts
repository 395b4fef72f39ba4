import type { ScenarioResult } from '../run-scenario.ts';
import type { Scenario } from '../scenario.ts';

/** A failing scenario and its result. */
export interface FailingRun {
  readonly scenario: Scenario;
  readonly result: ScenarioResult;
}

/** A smaller scenario that may still fail. */
export interface ShrinkCandidate {
  /** A description of the reduction, such as `remove 3 faults`. */
  readonly what: string;
  readonly scenario: Scenario;
  /** Whether the candidate is worth keeping even if its run is slightly longer. */
  readonly isSimpler?: boolean;
  /** The approximate fraction of the run removed. Larger reductions get more seeds. */
  readonly share?: number;
  /** The minimum number of other seeds to try, for a candidate that is effectively a new run. */
  readonly seeds?: number;
}

/** Yields candidates and learns whether each was accepted. */
export type ShrinkCandidateGenerator = Generator<ShrinkCandidate, void, boolean>;

/**
 * A shrinking strategy. `best` returns the last accepted candidate. A pass terminates because every
 * accepted candidate leaves less to propose.
 */
export type ShrinkPass = (best: () => FailingRun) => ShrinkCandidateGenerator;
