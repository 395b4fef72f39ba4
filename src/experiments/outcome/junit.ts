import { meaningOfExit } from '../../report/index.ts';
import { suiteElement } from '../../report/junit-elements.ts';
import { writeXml } from '../../report/xml.ts';
import type { SetOutcome } from './outcome.ts';
import { outcomeSuite } from './render.ts';

/** Returns a JUnit file that contains only the outcome of a set of runs. */
export function outcomeJunit(
  outcome: SetOutcome,
  { command, startedAt }: { readonly command: string; readonly startedAt: string | undefined },
): string {
  const properties = { exit: `${outcome.exit} ${meaningOfExit(outcome.exit)}` };
  const facts = { packageName: `gong.${command}`, startedAt, properties };
  return writeXml({
    name: 'testsuites',
    children: [suiteElement(outcomeSuite(outcome), 0, facts)],
  });
}
