import { existsSync } from 'node:fs';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import { planSweepRuns } from './matrix.ts';
import { defaultMetrics } from '../compare/metrics.ts';
import { findRunDirectories } from '../compare/directories.ts';
import { readMeasuredRun } from '../compare/measured-run.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { isRetryableExit } from '../outcome/outcome.ts';
import { readSweepDefinition, type SweepStore, type SweepDefinition } from './folder.ts';
import { changedInputs, inputsIncludeProgram } from './inputs.ts';
import type { SweepPlan } from './plan.ts';

const LISTED_CHANGES_MAX = 5;

export interface SweepResumeState {
  readonly done: Map<number, MeasuredRun>;
  /** Why the stored runs cannot be reused; undefined if they can, or if there are none. */
  readonly outdated: string | undefined;
  readonly warning: string | undefined;
}

/** Decides which stored runs of a sweep still count. Changes nothing on disk. */
export async function findResumableRuns(
  folder: SweepStore,
  { plan, definition }: { readonly plan: SweepPlan; readonly definition: SweepDefinition },
  isFresh: boolean,
): Promise<SweepResumeState> {
  const none = { done: new Map(), outdated: undefined, warning: undefined };
  if (!existsSync(folder.root)) return none;
  if (isFresh) return { ...none, outdated: '--fresh was given' };
  const before = await readSweepDefinition(folder.root).catch(() => undefined);
  const changed = before?.inputs && changedInputs(before.inputs, definition.inputs ?? {});
  if (changed !== undefined && changed.length > 0) {
    const more =
      changed.length > LISTED_CHANGES_MAX ? ` and ${changed.length - LISTED_CHANGES_MAX} more` : '';
    const listed = changed.slice(0, LISTED_CHANGES_MAX).join(', ');
    return { ...none, outdated: `changed: ${listed}${more}` };
  }
  if (before !== undefined && before.machine !== definition.machine) {
    return {
      ...none,
      outdated: `the stored runs are from a different machine type: ${before.machine}`,
    };
  }
  const stored = await recoverFinishedRuns(folder, definition);
  const done = new Map([...stored].filter(([, { exit }]) => !isRetryableExit(exit)));
  const isVerified = changed !== undefined && inputsIncludeProgram(plan.inputs);
  if (done.size === 0 || isVerified) return { ...none, done };
  // Earlier versions of Gong recorded no inputs. Their results must remain usable.
  const isLegacy = before !== undefined && before.inputs === undefined;
  const hasPassed = [...done.values()].every(({ exit }) => exit === EXIT.pass);
  if (!isLegacy && hasPassed && done.size === plan.runs.length) {
    return { ...none, outdated: 'Gong cannot verify that the store is unchanged' };
  }
  const warning =
    'Gong cannot verify that the store is unchanged since the stored runs; --fresh starts again';
  return { ...none, done, warning };
}

/**
 * Reads the stored runs. A run whose result file is missing or damaged is omitted, unless its run
 * directory records a failure.
 */
export async function recoverFinishedRuns(
  folder: SweepStore,
  definition: SweepDefinition,
): Promise<ReadonlyMap<number, MeasuredRun>> {
  const results = new Map(await folder.readRuns());
  const metrics = defaultMetrics(definition.hasFaults);
  const planned = planSweepRuns(definition, definition.seed);
  for (const { number, combination: variant, repetition: pair } of planned) {
    const run = results.get(number);
    if (run !== undefined && !isRetryableExit(run.exit)) continue;
    for (const directory of await findRunDirectories(folder.runFolder(number))) {
      const found = await readMeasuredRun(directory, { variant, pair }, metrics);
      if (found.exit !== EXIT.pass && !isRetryableExit(found.exit)) results.set(number, found);
    }
  }
  return results;
}
