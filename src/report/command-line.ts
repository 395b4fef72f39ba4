import type { Manifest } from '../results/manifest.ts';

/** The command line that repeats the run, its seed included, quoted for a POSIX shell. */
export function commandOf({ argv, seed }: Pick<Manifest, 'argv' | 'seed'>): string {
  const words = [...argv];
  const isSeeded = words.some((word) => word === '--seed' || word.startsWith('--seed='));
  if (!isSeeded) words.push('--seed', seed);
  return ['npx', ...words.map(quoted)].join(' ');
}

/** The same run on nodes as they should be. */
export function withoutDefect<T extends Pick<Manifest, 'argv'>>(run: T): T {
  const argv = run.argv.filter(
    (word, i) => !/^--defect(=|$)/.test(word) && run.argv[i - 1] !== '--defect',
  );
  return { ...run, argv };
}

/** The same run, with nothing broken. */
export function withoutFaults<T extends Pick<Manifest, 'argv'>>(run: T): T {
  const isFault = (word: string | undefined): boolean =>
    word !== undefined && /^--(nemesis|schedule|from|to)$/.test(word);
  const argv = run.argv.filter(
    (word, i) =>
      !isFault(word) && !/^--(nemesis|schedule|from|to)=/.test(word) && !isFault(run.argv[i - 1]),
  );
  // Said, not left out: with a planted bug come the faults that show it.
  return { ...run, argv: [...argv, '--nemesis', 'none'] };
}

/** What a command line gives with `--set`, as `NAME=VALUE`; of one name the last counts. */
export function settingsIn(argv: readonly string[]): readonly string[] {
  const given = new Map<string, string>();
  for (const [i, word] of argv.entries()) {
    const pair = argv[i - 1] === '--set' ? word : /^--set=(.*)$/s.exec(word)?.[1];
    if (pair !== undefined) given.set(pair.slice(0, pair.indexOf('=')), pair);
  }
  return [...given.values()];
}

/** An option's final value as text, `?` where the manifest has none. */
export function optionOf(config: Manifest['config'], name: string): string {
  const value = config[name];
  if (value === undefined || value === null) return '?';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** One word of a command for a POSIX shell. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
