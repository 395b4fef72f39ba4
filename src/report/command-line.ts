import type { Manifest } from '../results/manifest.ts';
import {
  type GivenOptions,
  omitOptions,
  mergeOptions,
  replaceFaults,
} from '../lib/options/values.ts';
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

/** Returns the command that repeats a run with one client and no faults, which rules out a race. */
export function formatSingleClientCommand(run: RecordedCommand): string {
  const options = replaceFaults(readRecordedOptions(run));
  return formatRunCommand({ ...run, options: { ...options, concurrency: '1' } });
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

/** Returns the faults of a schedule in the form of `--nemesis`; undefined without such faults. */
export function formatScheduledFaults({ config, plan }: Manifest): string | undefined {
  if (typeof config?.['schedule'] !== 'string' || plan.length === 0) return undefined;
  return [...new Set(plan.map(({ kind, shape }) => `${kind}:${shape}`))].join(',');
}

/** Describes the faults and the settings of a run, such as `nemesis kill, set w=1`. */
export function formatFaultsAndSettings(manifest: Manifest): string {
  const scheduled = formatScheduledFaults(manifest);
  const faults =
    scheduled === undefined
      ? `nemesis ${formatManifestOptionValue(manifest.config, 'nemesis')}`
      : `scheduled faults ${scheduled}`;
  return faults + formatSettings(readRecordedOptions(manifest).set);
}

/** Returns a suffix such as `, set w=1`, which is empty without settings. */
export function formatSettings(set: readonly string[] = []): string {
  return set.length === 0 ? '' : `, set ${set.join(' ')}`;
}
