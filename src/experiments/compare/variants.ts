/** One of the ways to run that are compared. */
export interface Variant {
  readonly name: string;
  /** What it adds to the command line of `gong run`: `--set`, `raft.fsync=always`. */
  readonly words: readonly string[];
}

/** What every run has, and what the runs differ in. */
export interface SettingsOfRuns {
  readonly common: readonly string[];
  /** Values by the name of their setting, in the order of the command line: two or more each. */
  readonly varied: ReadonlyMap<string, readonly string[]>;
}

/** Parts settings that are given once from those that are given several values. @param pairs - `name=value` */
export function partSettings(pairs: readonly string[]): SettingsOfRuns {
  const values = new Map<string, string[]>();
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    const [name, value] = [pair.slice(0, at), pair.slice(at + 1)];
    values.set(name, [...(values.get(name) ?? []), value]);
  }
  const all = [...values];
  return {
    common: all.flatMap(([name, its]) => (its.length === 1 ? [`${name}=${its[0] ?? ''}`] : [])),
    varied: new Map(all.filter(([, its]) => its.length > 1)),
  };
}

export function variantOfSetting(name: string, value: string): Variant {
  return { name: `${name}=${value}`, words: ['--set', `${name}=${value}`] };
}

/**
 * Reads `quick: raft.fsync=never --nodes 3`: a name, a colon, and words of `gong run`; settings need no `--set`
 * before them.
 *
 * @returns undefined where the text has no name, or nothing behind it
 */
export function parseVariant(text: string): Variant | undefined {
  const match = /^\s*([^:]*[^:\s])\s*:\s+(\S.*)$/s.exec(text);
  const [, name = '', rest = ''] = match ?? [];
  if (match === null) return undefined;
  const words = wordsIn(rest);
  const bug = plantedIn(words);
  return { name: bug === undefined ? name : `${name} (planted bug ${bug})`, words };
}

/** What is broken on purpose is named wherever the variant is: it must not pass for the store. */
function plantedIn(words: readonly string[]): string | undefined {
  const at = words.findIndex((word) => /^--defect(=|$)/.test(word));
  return at < 0 ? undefined : (words[at]?.split('=')[1] ?? words[at + 1]);
}

/** Parted by spaces; what stands in quotes stays together, without them. */
function wordsIn(text: string): readonly string[] {
  const words = text.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? [];
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}
