import { isDeepStrictEqual } from 'node:util';
import { addImpliedOptions, addMaelstromDefaults } from '../plan/implied-options.ts';
import { startHeartbeats } from '../experiments/run/heartbeat.ts';
import type { RunHooks } from '../experiments/run/record.ts';
import { performRun } from '../experiments/run/run.ts';
import { repeatUntilFailure } from '../experiments/run/until-failure.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { executeExperiment, executeReportedExperiment } from './execute.ts';
import { enterNamespaces } from './namespaces.ts';
import type { RunSubstitutes } from './run-args.ts';
import type { GivenOptions } from '../lib/options/values.ts';
import { addReplayOptions } from '../plan/replay-file.ts';

/** Implements `gong run`. */
export async function runRunCommand(
  given: GivenOptions,
  argv: readonly string[],
  hooks: RunHooks & RunSubstitutes,
): Promise<ExitCode> {
  if (given.bisect !== undefined) {
    const { runBisectPredicate } = await import('../experiments/hunt/bisect.ts');
    return executeExperiment(given, (control) => runBisectPredicate(given, control));
  }
  const options = addImpliedOptions(given);
  await enterNamespaces(options, { command: 'gong', argv }, true);
  // The manifest keeps the user's spelling if that names all options.
  const isComplete = isDeepStrictEqual(options, given);
  const request = { options, argv: isComplete ? argv : undefined, hooks, perform: hooks.perform };
  return executeReportedExperiment(options, (control) =>
    options.untilFailure === undefined
      ? performRun(request, control)
      : repeatUntilFailure(request, options.untilFailure, control),
  );
}

/** A self-test run uses only the suite's options, not those that expose its planted bug. */
export async function runAsChild(given: GivenOptions): Promise<ExitCode> {
  const options = addMaelstromDefaults(addReplayOptions(given) ?? given);
  await enterNamespaces(options, { command: 'run', options }, true);
  return executeExperiment(options, (control) =>
    performRun({ options, purpose: 'trial', hooks: startHeartbeats() }, control),
  );
}
