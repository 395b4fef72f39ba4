import { existsSync } from 'node:fs';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import type { ComparisonMethod } from '../compare/method.ts';
import { listCombinations, planSweepRuns } from './matrix.ts';
import { buildCombinationLabels, findReferences } from './sweep-report.ts';
import { exitOfSweepRun, type SweepRun } from './sweep-run.ts';
import { findRunDirectories } from '../compare/directories.ts';
import { readMeasuredRun } from '../compare/measured-run.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { isRetryableExit } from '../outcome/outcome.ts';
import { listSweepMetrics, readSweepDefinition, type SweepStore } from './folder.ts';
import { changedInputs, inputsIncludeProgram } from './inputs.ts';
import type { SweepPlan, SweepFlags, SweepDefinition } from './plan.ts';

const LISTED_CHANGES_MAX = 5;

export interface SweepResumeState {
  readonly done: Map<number, SweepRun>;
  /** A resumed sweep keeps the method of its stored runs. */
  readonly method: ComparisonMethod;
  /** Why the stored runs cannot be reused; undefined if they can, or if there are none. */
  readonly outdated: string | undefined;
  readonly warning: string | undefined;
}

/** Decides which stored runs of a sweep still count. Changes nothing on disk. */
export async function findResumableRuns(
  folder: SweepStore,
  { plan, definition }: { readonly plan: SweepPlan; readonly definition: SweepDefinition },
  flags: Pick<SweepFlags, 'fresh' | 'sequential' | 'simultaneous'>,
): Promise<SweepResumeState> {
  const none = { done: new Map(), method: plan.method, outdated: undefined, warning: undefined };
  if (!existsSync(folder.root)) return none;
  if (flags.fresh === true) return { ...none, outdated: '--fresh was given' };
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
  const storedMethod = before?.method ?? 'sequential';
  if (before !== undefined && storedMethod !== plan.method && flags[plan.method] === true)
    return { ...none, outdated: `the stored runs are ${storedMethod}` };
  const stored = await recoverFinishedRuns(folder, definition);
  const done = new Map([...stored].filter(([, run]) => !isRetryableExit(exitOfSweepRun(run))));
  // Runs of different methods are not comparable.
  const method = done.size === 0 || before === undefined ? plan.method : storedMethod;
  const isVerified = changed !== undefined && inputsIncludeProgram(plan.inputs);
  if (done.size === 0 || isVerified) return { ...none, done, method };
  // Earlier versions of Gong recorded no inputs. Their results must remain usable.
  const isLegacy = before !== undefined && before.inputs === undefined;
  const hasPassed = [...done.values()].every((run) => exitOfSweepRun(run) === EXIT.pass);
  if (!isLegacy && hasPassed && done.size === plan.runs.length) {
    return { ...none, outdated: 'Gong cannot verify that the store is unchanged' };
  }
  const warning =
    'Gong cannot verify that the store is unchanged since the stored runs; --fresh starts again';
  return { ...none, done, method, warning };
}

/**
 * Reads the stored runs. A run whose result file is missing or damaged is omitted, unless its run
 * directory records a failure.
 */
export async function recoverFinishedRuns(
  folder: SweepStore,
  definition: SweepDefinition,
): Promise<ReadonlyMap<number, SweepRun>> {
  const results = new Map(await folder.readRuns());
  const metrics = listSweepMetrics(definition);
  const references = findReferences(
    listCombinations(definition.dimensions).map(buildCombinationLabels),
  );
  const planned = planSweepRuns(definition, definition.seed);
  for (const { number, combination: variant, repetition: pair } of planned) {
    const run = results.get(number);
    if (run !== undefined && !isRetryableExit(exitOfSweepRun(run))) continue;
    const findFailure = async (parent: string, index: number): Promise<MeasuredRun | undefined> => {
      let failure: MeasuredRun | undefined;
      for (const directory of await findRunDirectories(parent)) {
        const found = await readMeasuredRun(directory, { variant: index, pair }, metrics);
        if (found.exit !== EXIT.pass && !isRetryableExit(found.exit)) failure = found;
      }
      return failure;
    };
    const own = await findFailure(folder.runFolder(number), variant);
    const reference = await findFailure(folder.referenceFolder(number), references[variant] ?? 0);
    const lost = {
      variant,
      pair,
      seed: '',
      directory: null,
      startedAt: null,
      kept: null,
      values: {},
    };
    if (own !== undefined || reference !== undefined)
      results.set(number, { ...(own ?? { ...lost, exit: EXIT.interrupted }), reference });
  }
  return results;
}
