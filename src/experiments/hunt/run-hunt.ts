import { type HuntRequest, performHunt } from './hunt.ts';
import { createHuntDirectory, saveHunt } from './save.ts';
import { findHuntToContinue } from './stored.ts';
import { JOBS_MAX } from './jobs.ts';
import { prepareHunt, requireHuntable } from './prepare.ts';
import { sendRemainingKeys } from '../guards/footprint.ts';
import { parseDurationFlag, parseIntegerFlag } from '../../plan/flags/flag-values.ts';
import { INTERRUPT_MESSAGE } from '../run/run.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { describeHuntPlan, describeHuntResult, HuntProgressView } from './terminal.ts';
import { describeHuntExit } from './text.ts';
import type { HuntResult } from './result.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  waitFor,
  wrapped,
} from '../control.ts';
import {
  type GivenOptions,
  listOptionsIn,
  pickOptions,
  type RunFlags,
} from '../../lib/options/values.ts';
import { randomSeed } from '../../plan/inputs.ts';
import { publishResult } from '../outcome/publish.ts';
import { huntMarkdown } from './page.ts';

export interface HuntFlags extends Omit<RunFlags, 'nemesis'> {
  readonly nemesis?: string;
  readonly keepGoing?: boolean;
  readonly continue?: boolean;
  readonly jobs?: string;
  readonly shrink: boolean;
  readonly shrinkBudget?: string;
}

/**
 * `gong hunt`: searches for bugs in a store.
 *
 * @param given - the options that the user has set; the trials draw the others
 * @throws UserError (`usage`, `infrastructure`)
 */
export async function runHuntCommand(
  flags: HuntFlags,
  given: GivenOptions,
  control: ExperimentControl,
  run?: HuntRequest['run'],
): Promise<ExperimentResult<HuntResult>> {
  const { resultsDir, shrinkBudget, seed = randomSeed() } = flags;
  const budgetNs = parseDurationFlag('--budget', flags.budget);
  const shrinkBudgetNs =
    shrinkBudget === undefined ? undefined : parseDurationFlag('--shrink-budget', shrinkBudget);
  const count = flags.jobs
    ? parseIntegerFlag('--jobs', flags.jobs, { min: 1, max: JOBS_MAX })
    : undefined;
  const own = { ...pickOptions(given, listOptionsIn('hunt')), target: flags.target };
  const prepared = await waitFor(
    control,
    'loading the target and the workloads',
    prepareHunt({ given: own, jobs: count, probesEngine: flags.dryRun !== true }, (text) =>
      sendNote(control, text),
    ),
  );
  const { space, options, defect } = prepared;
  const plan = describeHuntPlan({ ...prepared, seed, budgetNs });
  const identity = {
    target: space.base.system.target.name,
    plantedBug: defect ?? null,
    set: options.set ?? [],
  };
  const earlier = flags.continue === true ? findHuntToContinue(resultsDir, identity) : undefined;
  const origin = earlier?.directory ?? 'no earlier hunt has this target and these settings';
  sendNote(control, wrapped(flags.continue === true ? `${plan}  continues ${origin}\n` : plan));
  if (flags.dryRun === true) return { exit: EXIT.pass };
  await waitFor(control, 'preparing the hunt', requireHuntable(space, control.signal));
  using observer = new HuntProgressView(control, budgetNs);
  control.onEvent({ type: 'start', abortNote: `interrupted: ${INTERRUPT_MESSAGE}\n` });
  const { result, directory } = await performHunt({
    ...prepared,
    seed,
    budgetNs,
    shrinkBudgetNs: flags.shrink ? shrinkBudgetNs : 0,
    turns: earlier?.result.turns,
    keepGoing: flags.keepGoing === true,
    resultsDir,
    signal: control.signal,
    observer,
    run,
  });
  observer[Symbol.dispose]();
  sendResult(control, result, (stream) => describeHuntResult(result, stream));
  const { page } = await publishResult(control, {
    outcome: result,
    markdown: huntMarkdown,
    save: async () =>
      saveHunt(result, directory ?? (await createHuntDirectory(result, resultsDir))),
    // The result is already sent, so a page that cannot be written does not change the exit code.
    isSavingOptional: true,
  });
  if (page !== undefined) sendNote(control, `\npage: ${page}\n`);
  if (directory !== undefined) sendRemainingKeys(control, [space.base], directory);
  sendNote(control, `exit ${result.exit} (${describeHuntExit(result)})   seed ${seed}\n`);
  return { exit: result.exit, json: result };
}
