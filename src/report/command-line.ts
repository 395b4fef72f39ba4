import type { Manifest } from '../results/manifest.ts';
import { type GivenOptions, omitOptions, mergeOptions } from '../lib/options/values.ts';
import { parseStoredArgs, formatCommand } from '../lib/options/command-line.ts';

type RecordedCommand = Pick<Manifest, 'argv' | 'options' | 'seed'>;

/** Older runs have recorded only their command line. */
export function readRecordedOptions({ argv, options, seed }: RecordedCommand): GivenOptions {
  return mergeOptions({ seed }, options ?? parseStoredArgs(argv).options);
}

/** Returns the shell command that repeats a run with the same seed. */
export function formatRunCommand(run: RecordedCommand): string {
  const options = omitOptions(readRecordedOptions(run), ['open']);
  return formatCommand(options, parseStoredArgs(run.argv).words);
}

export function withoutDefectFlag(run: RecordedCommand): RecordedCommand {
  return { ...run, options: omitOptions(readRecordedOptions(run), ['defect']) };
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
