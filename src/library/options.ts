import type { GivenOptions, NamesIn, NamesWith, OptionName } from '../lib/options/values.ts';
import type { CallControl } from './call.ts';

/** The options in the option table. A function returns its result, so it has no `json`. */
type TableOptions<Names extends OptionName> = {
  readonly [Name in Exclude<Names, 'json'>]?:
    | GivenOptions[Name]
    | (Name extends NamesWith<{ type: 'number' }> ? number : undefined)
    | undefined;
};

type Optional<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined };
type Count = number | string;

/** The flags of `gong run`, in camel case. `--no-html` is `html: false`. */
export interface RunOptions extends TableOptions<NamesIn<'run'>>, CallControl {}

/** The flags of `gong hunt`, in camel case. */
export interface HuntOptions
  extends
    TableOptions<NamesIn<'hunt'>>,
    CallControl,
    Optional<{
      budget: string;
      keepGoing: boolean;
      continue: boolean;
      jobs: Count;
      shrinkBudget: string;
      shrink: boolean;
    }> {}

type LoadOptions = Optional<{
  request: readonly string[];
  header: readonly string[];
  define: readonly string[];
  queryMode: 'simple' | 'extended' | 'prepared';
  operations: string;
  connections: Count;
  workers: Count;
  warmup: string;
  keys: Count;
  distribution: 'uniform' | 'zipfian' | 'latest' | 'hotspot';
  valueSize: string;
  allNodes: boolean;
  knee: string;
  maxErrorRate: string;
  init: string;
}>;

/** The flags of `gong bench`, in camel case. */
export interface BenchOptions
  extends
    TableOptions<NamesIn<'bench'> | 'workload' | 'duration' | 'rate' | 'threshold'>,
    LoadOptions,
    CallControl,
    Optional<{
      repeat: Count;
      shard: string;
      startAt: Count;
      commit: string;
      ceiling: boolean;
    }> {}

/** The flags of `gong compare`, in camel case. */
export interface CompareOptions
  extends
    TableOptions<Exclude<NamesIn<'series'>, 'endpoints'>>,
    LoadOptions,
    CallControl,
    Optional<{
      /** Two directories with stored results, instead of new runs. */
      directories: readonly string[];
      endpoints: string | readonly string[];
      variant: readonly string[];
      metric: string;
      precision: string;
      sequential: boolean;
      simultaneous: boolean;
      maxTime: string;
      baseline: string;
      updateBaseline: boolean;
      markdown: string;
      force: boolean;
    }> {}

/** The flags of `gong stale`, in camel case. */
export interface StaleOptions
  extends
    TableOptions<NamesIn<'stale'>>,
    Pick<
      CheckOptions,
      'model' | 'merge' | 'format' | 'nil' | 'initial' | 'mapping' | 'timeUnit' | 'timeIs'
    >,
    CallControl,
    Optional<{
      /** A history or a run directory, or with `merge` several logs, instead of a probe. */
      file: string | readonly string[];
      csv: string;
    }> {}

/** The flags of `gong check`, in camel case. */
export interface CheckOptions
  extends
    TableOptions<'workload' | 'expect' | 'budget' | 'isolation' | 'allow' | 'verbose'>,
    CallControl,
    Optional<{
      model: string;
      engine: string;
      explainBudget: string;
      verify: boolean;
      merge: boolean;
      clockError: string;
      convergenceWait: string;
      explain: boolean;
      explainDir: string;
      format: string;
      nil: 'absent' | 'unknown';
      initial: string | readonly string[];
      values: 'text';
      independent: boolean;
      writeResults: 'previous' | 'ignore';
      mapping: string;
      timeUnit: 'ns' | 'us' | 'ms' | 's';
      timeIs: 'start' | 'end';
      dates: 'day-first' | 'month-first';
      decimal: 'point' | 'comma';
      order: 'lines' | 'time';
      total: Count;
    }> {}
