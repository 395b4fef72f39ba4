import { shellQuote } from '../lib/text.ts';
import type { Manifest } from '../results/manifest.ts';

/** Returns the shell command that repeats a run with the same seed. */
export function formatRunCommand({ argv, seed }: Pick<Manifest, 'argv' | 'seed'>): string {
  const args = argv.filter((word) => word !== '--open');
  const isSeeded = args.some((word) => word === '--seed' || word.startsWith('--seed='));
  if (!isSeeded) args.push('--seed', seed);
  return ['npx', ...args.map(shellQuote)].join(' ');
}

/** Removes options and their values, in the forms `--name value` and `--name=value`. */
function removeOptions(argv: readonly string[], names: readonly string[]): string[] {
  const isRemoved = (arg: string, i: number): boolean =>
    names.some((name) => arg === name || arg.startsWith(`${name}=`) || argv[i - 1] === name);
  return argv.filter((arg, i) => !isRemoved(arg, i));
}

export function withoutDefectFlag<T extends Pick<Manifest, 'argv'>>(run: T): T {
  return { ...run, argv: removeOptions(run.argv, ['--defect']) };
}

export function withoutFaultFlags<T extends Pick<Manifest, 'argv'>>(run: T): T {
  const timing = ['--schedule', '--faults-at-once', '--fault-duration'];
  const argv = removeOptions(run.argv, ['--nemesis', ...timing, '--from', '--to']);
  // The flag must be explicit, because a planted bug brings its own default faults.
  return { ...run, argv: [...argv, '--nemesis', 'none'] };
}

/** Returns the `--set` values of a command line as `NAME=VALUE`. The last value of a name wins. */
export function parseSetFlags(argv: readonly string[]): readonly string[] {
  const given = new Map<string, string>();
  for (const [i, word] of argv.entries()) {
    const pair = argv[i - 1] === '--set' ? word : /^--set=(.*)$/s.exec(word)?.[1];
    if (pair !== undefined) given.set(pair.slice(0, pair.indexOf('=')), pair);
  }
  return [...given.values()];
}

/** Formats the value of an option in the manifest, or `?` if it is missing. */
export function formatManifestOptionValue(config: Manifest['config'], name: string): string {
  const value = config[name];
  if (value === undefined || value === null) return '?';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Describes the source of a run's faults, such as `nemesis kill`. */
export function formatFaultSource(config: Manifest['config']): string {
  return typeof config['schedule'] === 'string'
    ? 'scheduled faults'
    : `nemesis ${formatManifestOptionValue(config, 'nemesis')}`;
}
