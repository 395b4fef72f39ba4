import { splitArgs } from '../../lib/text.ts';
import { splitSetting } from '../../plan/flags/flag-values.ts';
import { parseStoredArgs } from '../../lib/options/command-line.ts';

export interface NamedRunArgs {
  readonly name: string;
  /** The arguments that the variant adds to `gong run`. Sweep ids depend on this field's name. */
  readonly words: readonly string[];
}

export interface CommonAndVariedSettings {
  readonly common: readonly string[];
  /** The settings with two or more values, in command-line order. */
  readonly varied: ReadonlyMap<string, readonly string[]>;
}

/** Separates `name=value` settings that have one value from those that have several. */
export function splitCommonAndVariedSettings(pairs: readonly string[]): CommonAndVariedSettings {
  const common: string[] = [];
  const varied = new Map<string, readonly string[]>();
  for (const [name, own] of Map.groupBy(pairs.map(splitSetting), ([name]) => name)) {
    const values = own.map(([, value]) => value);
    if (values.length > 1) varied.set(name, values);
    else common.push(`${name}=${values[0] ?? ''}`);
  }
  return { common, varied };
}

export function variantOfSetting(name: string, value: string): NamedRunArgs {
  return { name: `${name}=${value}`, words: ['--set', `${name}=${value}`] };
}

/** Names a running cluster by its first address, without the credentials that a URL may contain. */
export function variantOfEndpoints(list: string): NamedRunArgs {
  const [first = ''] = list.split(',');
  const name = first
    .trim()
    .replace(/^[^/]*\/\//, '')
    .replace(/^.*@/, '')
    .replace(/\/?(\?.*)?$/s, '');
  return { name, words: ['--endpoints', list] };
}

/**
 * Parses `quick: raft.fsync=never --nodes 3`: a name, a colon, and arguments of `gong run`.
 * Settings need no `--set`. Returns undefined if the name or the arguments are missing.
 */
export function parseVariant(text: string): NamedRunArgs | undefined {
  const match = /^\s*([^:]*[^:\s])\s*:\s+(\S.*)$/s.exec(text);
  const [, name = '', rest = ''] = match ?? [];
  if (match === null) return undefined;
  const words = splitArgs(rest);
  // The name includes the planted bug, so that nobody mistakes the variant for the real store.
  const bug = parseStoredArgs(words).options.defect;
  return { name: bug === undefined ? name : `${name} (planted bug ${bug})`, words };
}
