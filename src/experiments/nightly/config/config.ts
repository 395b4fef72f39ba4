/** What `gong.config.ts`, or `gong.config.json`, says. */
export interface GongConfig {
  /** By name. `gong nightly` runs the one called `nightly`, or the only one. */
  readonly suites: Readonly<Record<string, SuiteConfig>>;
}

/** Runs that belong together: every target with every workload, fault and setting that it can do. */
export interface SuiteConfig {
  /** Names that `--target` takes, with options of their own where they need some. Default: `raft`. */
  readonly targets?: readonly (string | SuiteTarget)[] | undefined;
  /** Names of `--workload`. Default: what suits each target. */
  readonly workloads?: readonly string[] | undefined;
  /** Words of `--nemesis`, such as `kill` or `partition,pause`. Default: what each target can bear. */
  readonly nemeses?: readonly string[] | undefined;
  /** Sets of tunables, as `--set` takes them; `{}` leaves all as they are. Default: only that. */
  readonly settings?: readonly Readonly<Record<string, string | number>>[] | undefined;
  /** Options of `gong run` for every run. */
  readonly options?: RunOptions | undefined;
  /** How long a night takes: `2h`. */
  readonly budget?: string | undefined;
  /**
   * Simulated time that a night spends on the target `raft`: `10h`; false: none. An hour takes minutes. Default: five times the budget.
   */
  readonly simulated?: string | false | undefined;
}

export interface SuiteTarget {
  readonly target: string;
  /** What reports call it; needed where one target stands there twice. */
  readonly name?: string | undefined;
  /** Options of `gong run` for its runs, before those of the suite. */
  readonly options?: RunOptions | undefined;
  /** In place of the suite's. */
  readonly settings?: readonly Readonly<Record<string, string | number>>[] | undefined;
}

/** Options of `gong run` by their names there, in camel case: `--read-mode` is `readMode`. */
export interface RunOptions {
  readonly cluster?: string | undefined;
  readonly endpoints?: string | undefined;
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
  /** File of known failures. */
  readonly expect?: string | undefined;
  readonly maxDisk?: string | undefined;
}
