import { optionsToArgs } from '../../lib/options/command-line.ts';
import {
  collectOptions,
  listOptionsAffecting,
  omitOptions,
  OPTION_SPECS,
} from '../../lib/options/values.ts';
import { plural } from '../../lib/text.ts';
import { formatScheduledFaults, readRecordedOptions } from '../../report/command-line.ts';
import { findDecidingWorkload } from '../../report/deciding-workload.ts';
import { truncateAndSanitize } from '../../report/html/texts.ts';
import type { ListedRun } from '../../report/json.ts';
import { readRunListing, type RunListing } from '../../report/list.ts';
import { viewVerdict } from '../../report/verdicts/index.ts';
import { listWorkloadDirectories } from '../../results/workloads.ts';

/** A run in the list of the index page. */
export interface RunRow extends ListedRun {
  /** What went wrong, or else what was checked. */
  readonly headline: string;
  /** The options that differ from their defaults, such as `--read-mode stale`. */
  readonly options: readonly string[];
}

export async function readRunRow(directory: string): Promise<RunRow> {
  const listing = await readRunListing(directory);
  const own = listing.manifest?.workloads && listWorkloadDirectories(directory);
  const workloads = await Promise.all((own ?? []).map((one) => readRunListing(one.directory)));
  const deciding = workloads.length === 0 ? listing : findDecidingWorkload(workloads);
  return {
    ...listing.run,
    headline: truncateAndSanitize(chooseHeadline(deciding)),
    options: listChangedOptions({ ...deciding, manifest: listing.manifest }),
  };
}

function chooseHeadline({ verdict, statistics, outcome }: RunListing): string {
  const [first, ...others] = outcome?.diagnoses ?? [];
  if (first !== undefined) {
    const more = plural(others.length, 'other diagnosis', 'other diagnoses');
    return others.length === 0 ? first.title : `${first.title}, and ${more}`;
  }
  const view = verdict && viewVerdict(verdict);
  const broken = statistics?.thresholds?.find(({ kept }) => !kept);
  return (
    (verdict?.valid === false ? view?.listViolations()[0]?.sentence : undefined) ??
    outcome?.errors?.[0]?.what ??
    (broken && `${broken.text} failed: ${broken.shown}`) ??
    view?.subject ??
    'The history was not checked'
  );
}

function listChangedOptions({ manifest, statistics }: RunListing): readonly string[] {
  if (manifest === undefined) return [];
  // The path of a schedule says less than its faults.
  const given = omitOptions(readRecordedOptions(manifest), [
    ...listOptionsAffecting('invocation'),
    'seed',
    'schedule',
  ]);
  const args = optionsToArgs(
    collectOptions((name) =>
      given[name] === OPTION_SPECS[name].default ? undefined : given[name],
    ),
  );
  const options = args.join('\0').split(/\0(?=--)/);
  // A run may stop at a violation before its first fault.
  const scheduled = statistics?.phaseNs?.fault === 0 ? undefined : formatScheduledFaults(manifest);
  const faults = scheduled === undefined ? 'no faults' : `scheduled ${scheduled}`;
  return [...options, typeof manifest.config?.['schedule'] === 'string' ? faults : '']
    .filter((option) => option !== '')
    .map((option) => truncateAndSanitize(option.replaceAll('\0', ' '), 120));
}
