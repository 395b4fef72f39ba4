import { basename, resolve } from 'node:path';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { namesBySettings } from './comparable.ts';
import { compareRuns, type MeasuredRun } from './comparison-report.ts';
import { usualMetrics } from './metrics.ts';
import type { ComparisonResult } from './result.ts';
import { onOneLine } from '../../lib/one-line.ts';
import { runDirectories } from '../../report/index.ts';
import { type Manifest, readManifest } from '../../results/manifest.ts';
import { runPaths } from '../../results/paths.ts';
import { workloads } from '../../../workloads/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { CompareFlags } from './compare.ts';
import { readMeasuredRun } from './measured-run.ts';
import { metricsWith } from './plan.ts';
import { refuseUnequal } from './refuse-unequal.ts';

/** Runs that were done before, in the order of their beginning. */
interface Group {
  readonly name: string;
  readonly runs: readonly { readonly directory: string; readonly manifest: Manifest }[];
}

/**
 * Compares the runs of two directories. The first one of each are a pair, then the second ones, and so on.
 *
 * @throws UserError (`usage`) for directories without runs, and for runs that are not comparable
 */
export async function compareDirectories(parts: {
  readonly directories: readonly string[];
  readonly flags: CompareFlags;
  readonly precision: number;
}): Promise<ComparisonResult> {
  const { directories, flags, precision } = parts;
  const [first, second] = directories;
  if (first === undefined || second === undefined || directories.length > 2) {
    throw usageError({
      code: 'GONG-E347',
      what: `gong compare takes two directories, not ${directories.length}`,
      why: 'it compares the runs of the second one with those of the first',
      fix: 'for example gong compare results/monday results/tuesday',
    });
  }
  if (flags.set.length + flags.variant.length > 0) {
    throw usageError({
      code: 'GONG-E348',
      what: 'directories of runs do not go with --set or --variant',
      why: 'these runs have their settings',
      fix: 'leave one of the two out',
    });
  }
  const groups = [await readGroup(first), await readGroup(second)] as const;
  const manifests = groups.flatMap(({ runs }) => runs.map(({ manifest }) => manifest));
  refuseUnequal(manifests, flags.force === true);
  const hasFaults = manifests.some(({ plan }) => plan.length > 0);
  const functions = workloads.get(manifests[0]?.workload ?? '')?.functions ?? [];
  const metrics = metricsWith(flags.metric, usualMetrics(hasFaults), functions);
  const runs: MeasuredRun[] = [];
  for (const [variant, group] of groups.entries()) {
    for (const [i, { directory }] of group.runs.entries()) {
      runs.push(await readMeasuredRun(directory, { variant, pair: i + 1 }, metrics));
    }
  }
  const report = compareRuns(runs, metrics, precision);
  const names = namesOf(groups, [first, second]);
  return { names, runs, report, precision, ending: { type: 'all-read' }, pairNs: undefined };
}

/** The time at which a run began says nothing to anybody; its settings do. */
function namesOf(
  [base, other]: readonly [Group, Group],
  paths: readonly [string, string],
): readonly [string, string] {
  const isNamed = ![base, other].some(({ name }) => /^\d{8}T\d{6}Z/.test(name));
  if (isNamed && base.name !== other.name) return [base.name, other.name];
  const [first, second] = [base, other].map(({ runs }) => runs.map(({ manifest }) => manifest));
  return namesBySettings(first ?? [], second ?? []) ?? paths;
}

async function readGroup(directory: string): Promise<Group> {
  const found = await runDirectoriesIn(directory);
  const runs = [];
  for (const one of found) {
    runs.push({ directory: one, manifest: await readManifest(runPaths(one).manifest) });
  }
  if (runs.length === 0) {
    throw usageError({
      code: 'GONG-E349',
      what: `${directory} holds no run`,
      why: 'neither it nor what is in it has a manifest.json',
      fix: 'name a run directory, or a folder of them; gong ls lists runs',
    });
  }
  const name = onOneLine(basename(resolve(directory)));
  const byTime = runs.toSorted((a, b) => (a.manifest.startedAt < b.manifest.startedAt ? -1 : 1));
  return { name, runs: byTime };
}

/** The directory itself, those in it, or those of a results directory. */
export async function runDirectoriesIn(directory: string): Promise<readonly string[]> {
  if (await isRun(directory)) return [directory];
  const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
  const inside = entries
    .filter((one) => one.isDirectory())
    .map(({ name }) => join(directory, name));
  const runs: string[] = [];
  for (const one of inside) if (await isRun(one)) runs.push(one);
  return runs.length > 0 ? runs : runDirectories(directory);
}

async function isRun(directory: string): Promise<boolean> {
  return stat(runPaths(directory).manifest).then(
    (entry) => entry.isFile(),
    () => false,
  );
}
