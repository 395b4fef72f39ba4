import type { RunIntent } from './run-facts.ts';
import type { CombinationOptions } from './combinations.ts';

export interface NightlyRunJob extends RunIntent {
  readonly seed: string;
  /** The options of `gong run` or `gong sim`, without the results directory. */
  readonly options: CombinationOptions;
  readonly why: string;
}
