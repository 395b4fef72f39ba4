import type { ComposeFlags } from './compose-flags.ts';

/** The options of `gong run` that select the system under test and where it runs. */
export interface SystemUnderTestFlags extends ComposeFlags {
  readonly target: string;
  readonly client?: string;
  readonly start?: string;
  readonly bin?: string;
  readonly latency?: string;
  readonly latencyDist?: string;
  readonly logStderr?: boolean;
  readonly kubeconfig?: string;
  readonly defect?: string;
  readonly readMode?: string;
  readonly isolation?: string;
  readonly allow?: string;
  readonly set: readonly string[];
  readonly basePort?: string;
  readonly hookTimeout: string;
  /** Set by comparisons: runs with different scopes share no module of a target file. */
  readonly moduleScope?: string;
}
