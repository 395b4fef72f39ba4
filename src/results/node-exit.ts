/** An unexpected exit of a node's process. */
export interface NodeExitDetails {
  readonly node: string;
  /** Code and signal are both null if the exit was not observed. */
  readonly code: number | null;
  readonly signal: string | null;
  /**
   * Set if the node had been ready and no fault explains the exit (exit code 6). Absent in older
   * runs.
   */
  readonly finding?: typeof NODE_CRASHED;
  /** An active fault that may have caused the exit, such as `exec:./cut.sh`. */
  readonly explainedBy?: string;
  /** The node's last log lines, truncated and safe to print. */
  readonly lastLines?: readonly string[];
  /** The log line that identifies the failure, such as a failed assertion. */
  readonly fatalLine?: string;
  /** True if the node had been restarted, and had not responded to a probe since. */
  readonly hasFailedToRestart?: boolean;
  /** True if the node only logged a line that its target treats as fatal, and did not exit. */
  readonly isLoggedOnly?: boolean;
}

/** The name of the finding that a node exited unexpectedly after it had become ready. */
export const NODE_CRASHED = 'node-crashed' as const;

/** An unexpected exit with its time, in nanoseconds since the run began. */
export type TimestampedNodeExit = NodeExitDetails & { readonly atNs: number };
