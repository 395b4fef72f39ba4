/** Gives the variants of a comparison or a sweep the load of `gong bench`. */
import { usageError } from '../../lib/failure-message.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import {
  DEFAULT_RUN_FLAGS,
  type GivenOptions,
  listOptionsAffecting,
  listOptionsIn,
  OPTION_NAMES,
  type OptionName,
} from '../../lib/options/values.ts';
import { type BenchConfig, type BenchFlags, readBenchConfig } from '../bench/config.ts';
import { LOAD_FLAG_NAMES, type LoadFlags } from '../bench/load-flags.ts';
import { selectsOwnLoad } from '../bench/own-load-flags.ts';
import { readYcsbProperties } from '../../plan/flags/ycsb-properties.ts';
import { namesScripts } from '../../plan/flags/script-names.ts';
import { recordFootprint } from '../guards/footprint.ts';
import { parseVariant } from './variants.ts';

export interface BenchTemplate {
  readonly flags: BenchFlags;
  readonly config: BenchConfig;
}

const ACCEPTED_OPTIONS: ReadonlySet<OptionName> = new Set([
  ...listOptionsIn('bench'),
  'workload',
  'duration',
  'rate',
  'threshold',
]);
const REPLACEMENTS: Partial<Record<OptionName, string>> = {
  concurrency: '--connections',
  readFrom: '--read-mode or --all-nodes',
};

/** Returns the flags of the load; undefined if the command line selects the load of `gong run`. */
export function pickLoadFlags(
  flags: LoadFlags & { readonly workload?: string; readonly variant?: readonly string[] },
): LoadFlags | undefined {
  const names = LOAD_FLAG_NAMES.filter((name) => flags[name] !== undefined);
  const words = (flags.variant ?? []).flatMap((text) => parseVariant(text)?.words ?? []);
  const hasScript = words.some(
    (word, i) =>
      (words[i - 1] === '--workload' || word.startsWith('--workload=')) && namesScripts(word),
  );
  const isSelected = names.length > 0 || selectsOwnLoad(flags) || hasScript;
  if (!isSelected && readYcsbProperties(flags.workload) === undefined) return undefined;
  return Object.fromEntries(names.map((name) => [name, flags[name]]));
}

export function loadFlagsToArgs(flags: LoadFlags): readonly string[] {
  return LOAD_FLAG_NAMES.flatMap((name) => {
    const value = flags[name] ?? false;
    if (typeof value === 'boolean') return value ? [flagOfOption(name)] : [];
    return [value].flat().flatMap((one) => [flagOfOption(name), one]);
  });
}

/** @throws UserError (`usage`): GONG-E983 for an option of runs, GONG-E984 for several loads */
export async function createBenchTemplate(
  load: LoadFlags,
  options: GivenOptions,
  dryRun: boolean,
): Promise<BenchTemplate> {
  refuseRunOptions(load, options);
  const { duration: _, ...defaults } = DEFAULT_RUN_FLAGS;
  const flags = { ...defaults, ...options, ...load, ceiling: false, isCompared: true };
  const config = await readBenchConfig({ ...flags, seed: '0', dryRun });
  const list = (['operations', 'connections'] as const).find((name) => config[name].length > 1);
  if (list === undefined) return { flags, config };
  throw usageError({
    code: 'GONG-E984',
    what: `a comparison takes one value of --${list}, not ${load[list]}`,
    why: 'one mix and one number of connections decide a comparison',
    fix: 'for example --operations read:80+update:20 --connections 32; repeat the command for another load',
  });
}

/** Every run has its own keys, so the data sets in a running cluster would add up. */
export function listBenchWarnings({ config }: BenchTemplate): readonly string[] {
  const footprint = recordFootprint(config.run.system, false);
  if (footprint?.stays !== true || config.workloadFile !== undefined) return config.warnings;
  const fate = footprint.isRemovable
    ? 'Gong removes those of a run that passed before the next one, which causes work in the store'
    : 'Gong cannot remove them, so the data set grows with each run';
  return [...config.warnings, `each run writes ${config.data.keys} new keys; ${fate}`];
}

/** @throws UserError (`usage`, GONG-E984) */
export function refuseLoadInVariant(words: readonly string[]): void {
  const flag = LOAD_FLAG_NAMES.map((name) => flagOfOption(name)).find((one) =>
    words.some((word) => word.split('=')[0] === one),
  );
  if (flag === undefined) return;
  throw usageError({
    code: 'GONG-E984',
    what: `a variant cannot have its own ${flag}`,
    why: 'all variants get the same load',
    fix: `pass ${flag} outside the variants`,
  });
}

function refuseRunOptions(load: LoadFlags, options: GivenOptions): void {
  const name = OPTION_NAMES.find(
    (one) =>
      options[one] !== undefined &&
      !ACCEPTED_OPTIONS.has(one) &&
      !(one === 'nemesis' && options[one] === 'none'),
  );
  if (name === undefined) return;
  const [selector = 'this --workload'] = loadFlagsToArgs(load);
  const flag = flagOfOption(name, options[name] === false);
  const isFault = listOptionsAffecting('faults').includes(name);
  throw usageError({
    code: 'GONG-E983',
    what: `${flag} cannot be used with ${selector}`,
    why: `${selector} selects the load of gong bench, which has no ${isFault ? 'faults' : 'such option'}`,
    fix:
      REPLACEMENTS[name] === undefined
        ? `remove ${flag}, or the options of that load`
        : `use ${REPLACEMENTS[name]} instead`,
  });
}
