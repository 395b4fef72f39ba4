import { type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import type { OverallOutcome } from './outcome.ts';
import { exitCodeName } from '../../report/index.ts';
import { suiteElement } from '../../report/junit-elements.ts';
import { serializeXmlDocument } from '../../report/xml.ts';
import { outcomeJunitSuite } from './render.ts';
import type { ExperimentControl } from '../control.ts';

/**
 * Saves and sends the reports of a set of runs. A step that fails, for example on a full disk, is
 * reported, but it neither stops the other steps nor masks a violation.
 *
 * @returns the exit code of the command
 */
export async function publishReports(
  control: ExperimentControl,
  outcome: OverallOutcome,
  steps: readonly (() => void | Promise<void>)[],
): Promise<ExitCode> {
  const exits = [outcome.exit];
  for (const step of steps) {
    try {
      await step();
    } catch (error) {
      control.onEvent({ type: 'error', error });
      exits.push(exitCodeOf(error));
    }
  }
  return worstExit(exits);
}

/** Returns a JUnit file that contains only the outcome of a set of runs. */
export function outcomeJunit(
  outcome: OverallOutcome,
  { command, startedAt }: { readonly command: string; readonly startedAt: string | undefined },
): string {
  const properties = { exit: `${outcome.exit} ${exitCodeName(outcome.exit)}` };
  const facts = { packageName: `gong.${command}`, startedAt, properties };
  return serializeXmlDocument({
    name: 'testsuites',
    children: [suiteElement(outcomeJunitSuite(outcome), 0, facts)],
  });
}
