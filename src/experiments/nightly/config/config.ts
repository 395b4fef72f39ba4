import type { GivenOptions, NamesIn, NamesWith } from '../../../lib/options/values.ts';

/** The contents of `gong.config.ts` or `gong.config.json`. */
export interface GongConfig {
  /** The suites by name. By default, `gong nightly` runs the suite `nightly`, or the only suite. */
  readonly suites: Readonly<Record<string, SuiteConfig>>;
}

/** A test suite: every supported combination of its targets, workloads, faults and settings. */
export interface SuiteConfig {
  /** Values of `--target`, optionally with their own options. Default: `raft`. */
  readonly targets?: readonly (string | SuiteTarget)[] | undefined;
  /** Values of `--workload`. Default: each target's default workload, and all of its workloads in hunts. */
  readonly workloads?: readonly string[] | undefined;
  /** Values of `--nemesis`, such as `partition,pause`. Default: common supported faults. */
  readonly nemeses?: readonly string[] | undefined;
  /**
   * Whether at least half of the budget goes to hunts. Default: true, unless the suite has `nemeses`,
   * a `threshold` or an option that plans the faults.
   */
  readonly hunt?: boolean | SuiteHunt | undefined;
  /** The shell command that builds the store. A nightly run does not run it, but prints it in the command for `gong bisect`. */
  readonly build?: string | undefined;
  /** Groups of `--set` settings to test. Default: `[{}]`, which changes no setting. */
  readonly settings?: readonly Readonly<Record<string, string | number>>[] | undefined;
  /** The options of `gong run` for every run. The default `duration` is from 10 to 30 s. */
  readonly options?: RunOptions | undefined;
  /** The time budget of a nightly run, such as `2h`. Default: `1h`. */
  readonly budget?: string | undefined;
  /**
   * The simulated time to spend on the target `raft`, such as `10h`, or false for none. A simulated
   * hour takes minutes. Default: five times the budget.
   */
  readonly simulated?: string | false | undefined;
}

export interface SuiteHunt {
  /** The faults of the hunts, as in `gong hunt --nemesis`. Default: all that the target survives, and in a running cluster those of `nemeses`. */
  readonly nemesis?: string | undefined;
  /** The number of trials that run at once. The default depends on the cores and the target. */
  readonly jobs?: number | undefined;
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
export type RunOptions = {
  readonly [Name in NamesIn<'suite'>]?:
    | GivenOptions[Name]
    | (Name extends NamesWith<{ type: 'number' }> ? number : undefined)
    | undefined;
};

/** Returns its argument unchanged. It gives editors the type for completion and checking. */
export function defineConfig(config: GongConfig): GongConfig {
  return config;
}
