import type { RunOptions, SuiteConfig, SuiteTarget } from './config/config.ts';
import type { SimFlags } from '../sim/flags.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { namesUserNodes } from '../../plan/cluster-kinds/index.ts';

/** One combination of target, workload, faults and settings in a suite. */
export interface Combination {
  /** An id such as `store register kill a=b`, which is stable across nightly runs. */
  readonly id: string;
  readonly target: string;
  /** The options of `gong run` or `gong sim`, with camel-case names. */
  readonly options: CombinationOptions;
  /** The amount of simulation for `gong sim`; undefined for runs with real processes. */
  readonly simulated?: SimulatedRunsAndSeeds;
  /** The planted bugs that can have an effect on this combination. */
  readonly plantedBugs?: readonly string[];
  /** Present if the jobs of the combination are hunts. */
  readonly hunt?: {
    /** Undefined if the hunts may use every workload. */
    readonly workloads: readonly string[] | undefined;
    readonly jobs: number | undefined;
  };
}

export type CombinationOptions = GivenOptions & Partial<SimFlags>;

/** The workloads and faults to use for a target if the suite lists none. */
export interface DefaultWorkloadsAndFaults {
  readonly workloads: readonly string[];
  readonly nemeses: readonly string[];
}

/** The amount of simulation for one combination in one nightly run. */
export interface SimulatedRunsAndSeeds {
  readonly runs: number;
  readonly seedsPerRun: number;
}

/** Expands a suite into combinations. `defaultsOf` supplies omitted workloads and faults. */
export async function expandSuite(
  suite: SuiteConfig,
  defaultsOf: (options: CombinationOptions) => Promise<DefaultWorkloadsAndFaults>,
): Promise<readonly Combination[]> {
  const combinations: Combination[] = [];
  for (const own of listSuiteTargets(suite)) {
    const base = {
      ...stringifyOptions(suite.options),
      ...stringifyOptions(own.options),
      target: own.target,
    };
    const needsDefaults = suite.workloads === undefined || suite.nemeses === undefined;
    const defaults = needsDefaults ? await defaultsOf(base) : undefined;
    const workloads = suite.workloads ?? defaults?.workloads ?? [];
    const nemeses = suite.nemeses ?? defaults?.nemeses ?? [];
    for (const workload of workloads) {
      for (const nemesis of nemeses) {
        for (const settings of own.settings ?? suite.settings ?? [{}]) {
          const set = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
          const target = own.name;
          const faults = nemesis === 'none' && base.schedule !== undefined ? 'schedule' : nemesis;
          combinations.push({
            id: [target, workload, faults, ...set].join(' '),
            target,
            options: {
              ...withNemesis({ ...base, workload }, nemesis),
              ...(set.length === 0 ? {} : { set }),
            },
          });
        }
      }
    }
  }
  return combinations;
}

type NamedSuiteTarget = SuiteTarget & { readonly target: string; readonly name: string };

export function listSuiteTargets({
  targets = [{}],
  options,
}: SuiteConfig): readonly NamedSuiteTarget[] {
  return targets.map((entry) => {
    const own: SuiteTarget = typeof entry === 'string' ? { target: entry } : entry;
    const given = { ...options, ...own.options };
    const isUserStore = (given.bin ?? given.client) !== undefined && namesUserNodes(given);
    const name = own.name ?? own.target ?? (isUserStore ? 'store' : 'raft');
    return { ...own, target: own.target ?? 'raft', name };
  });
}

/** Returns whether the options select the reference node with its own client. */
export function isReferenceTarget({ target, client, start, bin }: CombinationOptions): boolean {
  return target === 'raft' && (client ?? start ?? bin) === undefined;
}

export function stringifyOptions(options: RunOptions = {}): CombinationOptions {
  return Object.fromEntries(
    Object.entries(options)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, typeof value === 'number' ? String(value) : value]),
  );
}

/** Names the target and the settings of a combination. Its findings belong to this scope. */
export function nameScope({ target, options }: Combination): string {
  return [target, ...(options.set ?? [])].join(' ');
}

/** A suite's options for generated faults do not apply to its combinations without faults. */
export function withNemesis(options: CombinationOptions, nemesis: string): CombinationOptions {
  const { faultsAtOnce: _count, faultDuration: _duration, ...others } = options;
  return { ...(nemesis === 'none' && options.schedule === undefined ? others : options), nemesis };
}

/**
 * Returns the combinations of one shard; every shard has the hunts. The others are grouped by
 * fault and dealt round-robin, so that no shard gets a single fault for all workloads.
 */
export function selectShard(
  combinations: readonly Combination[],
  { index, count }: { readonly index: number; readonly count: number },
): readonly Combination[] {
  const byFaults = Map.groupBy(
    combinations.filter(({ hunt }) => hunt === undefined),
    ({ options }) => options['nemesis'],
  );
  const dealt = [...byFaults.values()].flat();
  const own = new Set(dealt.filter((_, i) => i % count === index - 1));
  return combinations.filter(
    (combination) => own.has(combination) || combination.hunt !== undefined,
  );
}
