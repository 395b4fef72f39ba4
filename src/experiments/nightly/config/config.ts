/** The contents of `gong.config.ts` or `gong.config.json`. */
export interface GongConfig {
  /** The suites by name. By default, `gong nightly` runs the suite `nightly`, or the only suite. */
  readonly suites: Readonly<Record<string, SuiteConfig>>;
}

/** A test suite: every supported combination of its targets, workloads, faults and settings. */
export interface SuiteConfig {
  /** Values of `--target`, optionally with their own options. Default: `raft`. */
  readonly targets?: readonly (string | SuiteTarget)[] | undefined;
  /** Values of `--workload`. Default: each target's default workload. */
  readonly workloads?: readonly string[] | undefined;
  /** Values of `--nemesis`, such as `partition,pause`. Default: common supported faults. */
  readonly nemeses?: readonly string[] | undefined;
  /** Groups of `--set` settings to test. Default: `[{}]`, which changes no setting. */
  readonly settings?: readonly Readonly<Record<string, string | number>>[] | undefined;
  /** The options of `gong run` for every run. */
  readonly options?: RunOptions | undefined;
  /** The time budget of a nightly run, such as `2h`. */
  readonly budget?: string | undefined;
  /**
   * The simulated time to spend on the target `raft`, such as `10h`, or false for none. A simulated
   * hour takes minutes. Default: five times the budget.
   */
  readonly simulated?: string | false | undefined;
}

export interface SuiteTarget {
  /** A value of `--target`. The options `client`, `start` and `bin` may replace it. */
  readonly target?: string | undefined;
  /** The target's name in reports. It is required if a suite lists the same target twice. */
  readonly name?: string | undefined;
  /** The options of `gong run` for this target. They override those of the suite. */
  readonly options?: RunOptions | undefined;
  /** The settings for this target. They replace those of the suite. */
  readonly settings?: readonly Readonly<Record<string, string | number>>[] | undefined;
}

/** The options of `gong run`, with camel-case names: `--read-mode` is `readMode`. */
export interface RunOptions {
  readonly client?: string | undefined;
  readonly start?: string | undefined;
  readonly bin?: string | undefined;
  readonly latency?: string | number | undefined;
  readonly latencyDist?: string | undefined;
  readonly cluster?: string | undefined;
  readonly endpoints?: string | undefined;
  readonly kubeconfig?: string | undefined;
  readonly compose?: string | undefined;
  readonly services?: string | undefined;
  readonly dataDir?: string | undefined;
  readonly egress?: string | undefined;
  readonly ports?: string | number | undefined;
  readonly nodes?: string | number | undefined;
  readonly duration?: string | undefined;
  readonly concurrency?: string | number | undefined;
  readonly rate?: string | undefined;
  readonly operationTimeout?: string | undefined;
  readonly keyOps?: string | number | undefined;
  readonly values?: string | number | undefined;
  readonly nemesisInterval?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly hookTimeout?: string | undefined;
  readonly basePort?: string | number | undefined;
  readonly spares?: string | number | undefined;
  readonly readMode?: string | undefined;
  readonly isolation?: string | undefined;
  readonly readFrom?: string | undefined;
  readonly threshold?: readonly string[] | undefined;
  readonly budget?: string | undefined;
  /** The path of a file of known failures. */
  readonly expect?: string | undefined;
  readonly maxDisk?: string | undefined;
}

/** Returns its argument unchanged. It gives editors the type for completion and checking. */
export function defineConfig(config: GongConfig): GongConfig {
  return config;
}
