import { existsSync } from 'node:fs';
import type { MeasuredRun } from '../../compare/comparison-report.ts';
import { runDirectoriesIn } from '../compare/directories.ts';
import { readMeasuredRun } from '../compare/measured-run.ts';
import { EXIT } from '../exit-codes.ts';
import { isRetried } from '../outcome/outcome.ts';
import { readDefinition, type SweepCells, type SweepDefinition } from './folder.ts';
import { changedInputs } from './inputs.ts';
import type { SweepPlan } from './plan.ts';

const NAMES_MAX = 5;

/** The stored runs that a sweep continues with. */
export interface Resumption {
  readonly done: Map<number, MeasuredRun>;
  /** Why the stored runs are set aside instead; undefined if they are reused, or if there are none. */
  readonly outdated: string | undefined;
  readonly warning: string | undefined;
}

/** Decides which stored runs of a sweep still count. Changes nothing on disk. */
export async function findResumption(
  folder: SweepCells,
  { plan, definition }: { readonly plan: SweepPlan; readonly definition: SweepDefinition },
  isFresh: boolean,
): Promise<Resumption> {
  const none = { done: new Map(), outdated: undefined, warning: undefined };
  if (!existsSync(folder.root)) return none;
  if (isFresh) return { ...none, outdated: '--fresh was given' };
  const before = await readDefinition(folder.root).catch(() => undefined);
  const changed = before?.inputs && changedInputs(before.inputs, definition.inputs ?? {});
  if (changed !== undefined && changed.length > 0) {
    const more = changed.length > NAMES_MAX ? ` and ${changed.length - NAMES_MAX} more` : '';
    return { ...none, outdated: `changed: ${changed.slice(0, NAMES_MAX).join(', ')}${more}` };
  }
  if (before !== undefined && before.machine !== definition.machine) {
    return { ...none, outdated: `they are from another kind of machine: ${before.machine}` };
  }
  const done = await readFinished(folder, plan);
  if (done.size === 0 || (changed !== undefined && !plan.hasEndpoints)) return { ...none, done };
  const hasPassed = [...done.values()].every(({ exit }) => exit === EXIT.pass);
  if (plan.hasEndpoints && hasPassed && done.size === plan.cells.length) {
    return { ...none, outdated: 'the servers of --endpoints may have changed' };
  }
  const warning =
    'Gong cannot verify that the store is unchanged since the stored runs; --fresh starts again';
  return { ...none, done, warning };
}

/**
 * The runs that are not repeated: all but those that ended with an infrastructure error. A run whose
 * cell file is missing or damaged is repeated, unless its directory records a failure.
 */
async function readFinished(
  folder: SweepCells,
  plan: SweepPlan,
): Promise<Map<number, MeasuredRun>> {
  const stored = await folder.read();
  const done = new Map<number, MeasuredRun>();
  for (const { number, combination: variant, repetition: pair } of plan.cells) {
    const run = stored.get(number);
    if (run !== undefined && !isRetried(run.exit)) {
      done.set(number, run);
      continue;
    }
    for (const directory of await runDirectoriesIn(folder.runFolder(number))) {
      const found = await readMeasuredRun(directory, { variant, pair }, plan.metrics);
      if (found.exit !== EXIT.pass && !isRetried(found.exit)) done.set(number, found);
    }
  }
  return done;
}
