import type { Json } from '../../../checker/index.ts';
import type { Manifest } from '../../results/manifest.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { usageError } from '../../lib/failure-message.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import { OPTION_SPECS, collectOptions, listOptionsAffecting } from '../../lib/options/values.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';

/** A property that must be equal in all compared runs but is not. */
export interface MismatchedRunProperty {
  readonly name: string;
  readonly values: readonly string[];
}

/** The keys of `manifest.json` that define the load of a run. */
const LOAD_SETTING_KEYS = [
  ...listOptionsAffecting('load', 'faults'),
  'operations',
  'connections',
  'keys',
  'distribution',
  'valueBytes',
  'knee',
  'warmup',
  'allNodes',
  'workers',
  'init',
] as const;

/** A manifest lacks the options that were not set and have no default. Its `workload` holds settings. */
const UNSET_VALUES: Readonly<Record<string, Json | undefined>> = {
  ...collectOptions((name) => (OPTION_SPECS[name].default === undefined ? null : undefined)),
  workload: undefined,
  faultsAtOnce: 1,
};

/** Returns undefined unless the run is a benchmark. Version 1 was not recorded. */
function findLoadVersion({ config }: Manifest): Json | undefined {
  return config['operations'] === undefined ? undefined : (config['loadVersion'] ?? 1);
}

/** Compared runs may differ in settings, but not in machine, versions or load. */
const MUST_MATCH_PROPERTIES: readonly (readonly [string, (run: Manifest) => Json | undefined])[] = [
  ['machine', ({ machine }) => machine],
  ['platform', ({ platform }) => platform],
  ['Node', ({ node }) => node],
  ['version of Gong', ({ gong }) => gong],
  ['revision of Gong', ({ revision }) => revision],
  ['cluster', ({ cluster }) => cluster],
  ['method', ({ isSimultaneous }) => (isSimultaneous === true ? 'simultaneous' : 'sequential')],
  ['workload', ({ workload }) => workload],
  ['version of the benchmark load', findLoadVersion],
  ['requests or scripts', ({ config }) => config['ownLoad'] ?? null],
  ['mix of value sizes', ({ config }) => config['valueSizes'] ?? null],
  ['scan lengths', ({ config }) => config['scanLengths'] ?? null],
  ['insert order', ({ config }) => config['insertOrder'] ?? 'hashed'],
  ['number of merged shards', ({ config }) => config['shards'] ?? 1],
  ...LOAD_SETTING_KEYS.map(
    (name) =>
      [
        flagOfOption(name === 'valueBytes' ? 'valueSize' : name),
        (run: Manifest) => (run.config[name] === undefined ? UNSET_VALUES[name] : run.config[name]),
      ] as const,
  ),
];

export function findManifestMismatches(
  runs: readonly Manifest[],
): readonly MismatchedRunProperty[] {
  return MUST_MATCH_PROPERTIES.flatMap(([name, of]) => {
    // Older manifests lack some fields. A missing value is not a difference.
    const values = new Set(
      runs.map(of).flatMap((value) => (value === undefined ? [] : [formatJsonValue(value)])),
    );
    return values.size > 1 ? [{ name, values: [...values] }] : [];
  });
}

/**
 * Names two groups of runs by the settings that differ, such as `raft.fsync=always`. Returns
 * undefined if no setting differs, or if a setting varies within a group.
 */
export function nameGroupsBySettings(
  base: readonly Manifest[],
  other: readonly Manifest[],
): readonly [string, string] | undefined {
  const all = [...base, ...other];
  const names = new Set(all.flatMap(({ config }) => Object.keys(config)));
  // The key prefix is random, so it differs between any two runs.
  const load = new Set<string>([...LOAD_SETTING_KEYS, 'keyPrefix', 'loadVersion']);
  const differing = [...names].filter(
    (name) => !load.has(name) && listDistinctSettingValues(all, name).length > 1,
  );
  const nameOf = (runs: readonly Manifest[]): string =>
    differing.map((name) => `${name}=${listDistinctSettingValues(runs, name).join('|')}`).join(' ');
  const isClear = [base, other].every((runs) =>
    differing.every((name) => listDistinctSettingValues(runs, name).length === 1),
  );
  return differing.length > 0 && isClear ? [nameOf(base), nameOf(other)] : undefined;
}

function listDistinctSettingValues(runs: readonly Manifest[], name: string): readonly string[] {
  return [...new Set(runs.map(({ config }) => formatJsonValue(config[name] ?? null)))];
}

function formatJsonValue(value: Json): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Rejects runs of different machines, versions or loads (GONG-E350). `--force` only warns. */
export function rejectIncomparableRuns(
  runs: readonly Manifest[],
  isForced: boolean,
  control: ExperimentControl,
): void {
  const unequal = findManifestMismatches(runs);
  if (unequal.length === 0) return;
  const named = unequal.map(
    ({ name, values }) => `${name}: ${values.map(escapeToOneLine).join(' / ')}`,
  );
  if (isForced) {
    sendNote(control, `warning: comparing runs that differ in\n  ${named.join('\n  ')}\n`);
    return;
  }
  throw usageError({
    code: 'GONG-E350',
    what: 'these runs are not comparable',
    why: `they differ in ${named.join('; ')}`,
    fix: 'repeat both with the same load on the same machine, or pass --force to compare them anyway',
  });
}
