import type { TrialSourceOptions } from '../hunt/trial-source.ts';
import type { CombinationOptions } from './combinations.ts';
import type { ReplayContent } from './log-line.ts';
import type { RunIntent, RunLogFields } from './run-facts.ts';
import type { FindingIdentity } from '../../results/finding.ts';

export interface NightlyRunJob extends RunIntent {
  readonly seed: string;
  /** The options of `gong run` or `gong sim`, without the results directory. */
  readonly options: CombinationOptions;
  readonly why: string;
  /** Present if the job is a hunt. */
  readonly slice?: HuntSlice;
  /** Present if the job replays the finding of an earlier nightly run. */
  readonly replay?: {
    readonly file: string;
    readonly content: ReplayContent;
    readonly finding: FindingIdentity;
  };
}

/** The part of a nightly run that one hunt gets. */
export interface HuntSlice extends Pick<TrialSourceOptions, 'budgetNs' | 'turns' | 'turnOffset'> {
  /** The rest of the nightly run's budget, within which the findings must also be shrunk. */
  readonly limitNs: number;
  /** Whether a finding already has a replay. */
  readonly isKnown: (failure: FindingIdentity) => boolean;
  /** Called when a finding is saved, and again when it has been shrunk. */
  readonly onFinding: (
    facts: RunLogFields & { readonly finding: string },
    replay: ReplayContent | undefined,
  ) => void;
  readonly report: (line: string) => void;
}

export interface JobResult {
  readonly facts: RunLogFields;
  readonly seconds: number;
  readonly writeError?: string | undefined;
  /** The failures of the live checker. */
  readonly notes?: readonly string[] | undefined;
}
