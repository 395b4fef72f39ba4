import { requireNamespaceSupport } from '../../clusters/netns/tools.ts';
import { assertEngineAvailable } from '../../clusters/docker/engine.ts';
import { type HuntRequest, performHunt } from '../../experiments/hunt/hunt.ts';
import { createHuntDirectory, saveHunt } from '../../experiments/hunt/save.ts';
import {
  activateDefect,
  findDefaultJobLimits,
  resolveSearchSpace,
} from '../../experiments/hunt/space.ts';
import { parseDurationFlag, parseIntegerFlag } from '../../experiments/run/flag-values.ts';
import { parseOverlapFlags, randomSeed, type RunFlags } from '../../experiments/run/options.ts';
import { REPLAY_VALUE_OPTIONS, type ReplayOptions } from '../../experiments/run/replay-file.ts';
import { INTERRUPT_MESSAGE } from '../../experiments/run/run.ts';
import { locateProgram } from '../../experiments/run/tested-program.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import { installShutdownHandlers } from '../../lib/processes/signals.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { describeHuntPlan, describeHuntResult, HuntProgressView } from './text.ts';

const JOBS_MAX = 64;

export interface HuntFlags extends Omit<RunFlags, 'nemesis'> {
  readonly nemesis?: string;
  readonly keepGoing?: boolean;
  readonly jobs?: string;
  readonly shrink: boolean;
  readonly shrinkBudget?: string;
}

/**
 * `gong hunt`: searches for bugs in a store.
 *
 * @param isGiven - whether the user passed the option with this camel-case name
 * @throws UserError (`usage`, `infrastructure`)
 */
export async function runHuntCommand(
  flags: HuntFlags,
  isGiven: (name: string) => boolean,
  run: HuntRequest['run'],
): Promise<ExitCode> {
  const { defect, nemesis, resultsDir, shrinkBudget, seed = randomSeed() } = flags;
  const budgetNs = parseDurationFlag('--budget', flags.budget);
  const shrinkBudgetNs =
    shrinkBudget === undefined ? undefined : parseDurationFlag('--shrink-budget', shrinkBudget);
  const overlap = parseOverlapFlags(flags);
  const names = [...REPLAY_VALUE_OPTIONS, 'set', 'protocolChecks', 'sessions'] as const;
  const given: ReplayOptions = {
    target: flags.target,
    ...Object.fromEntries(names.filter(isGiven).map((name) => [name, flags[name]])),
  };
  const options = activateDefect(given, defect);
  const space = await resolveSearchSpace({ options, defect, nemesis });
  const count = flags.jobs && parseIntegerFlag('--jobs', flags.jobs, { min: 1, max: JOBS_MAX });
  const jobs =
    typeof count === 'number' ? { min: count, max: count } : findDefaultJobLimits(space.base);
  const plan = describeHuntPlan({ space, seed, budgetNs, jobs });
  process.stderr.write(formatForTerminal(plan, process.stderr));
  if (flags.dryRun === true) return EXIT.pass;
  if (space.base.isInContainers) await assertEngineAvailable();
  if (space.base.isInNamespaces) requireNamespaceSupport();
  // This throws if the program is not installed.
  locateProgram(space.base);
  using observer = new HuntProgressView(process.stderr, { budgetNs, json: flags.json });
  using signals = installShutdownHandlers(INTERRUPT_MESSAGE, (text) => observer.print(text.trim()));
  const { result, directory } = await performHunt({
    ...overlap,
    space,
    seed,
    options,
    defect,
    budgetNs,
    shrinkBudgetNs: flags.shrink ? shrinkBudgetNs : 0,
    jobs,
    keepGoing: flags.keepGoing === true,
    resultsDir,
    signals,
    observer,
    run,
  });
  observer.close();
  process.stdout.write(
    flags.json === true
      ? `${JSON.stringify(result)}\n`
      : describeHuntResult(result, process.stdout),
  );
  const save = async (): Promise<string> =>
    saveHunt(result, directory ?? (await createHuntDirectory(result, resultsDir)));
  // The result is already printed, so a page that cannot be written does not change the exit code.
  const saved = await save().then(
    (page) => `page: ${page}\n`,
    (error: unknown) => `warning: the page was not written\n${formatErrorForTerminal(error)}`,
  );
  process.stderr.write(`\n${saved}exit ${result.exit} (${result.meaning})   seed ${seed}\n`);
  return result.exit;
}
