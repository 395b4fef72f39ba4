import { rm } from 'node:fs/promises';
import path from 'node:path';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { RESULT_PAGES, type ResultKindName } from '../../results/paths.ts';
import {
  UNFINISHED_FILE,
  UNFINISHED_TEXT,
  type UnfinishedResult,
} from '../../results/unfinished.ts';
import {
  addFailureReasons,
  decideOutcome,
  makeInfraFailureReason,
  type OverallOutcome,
} from './outcome.ts';
import { outcomeLines, outcomeJunit } from './render.ts';

/** The commands that write `junit.xml` when they finish. */
const JUNIT_COMMANDS: Partial<Record<ResultKindName, string>> = {
  nightly: 'nightly',
  comparison: 'compare',
  sweep: 'sweep',
};

/**
 * Marks a result as unfinished, and saves what its runs have found so far. A killed command cannot
 * do this, so a command calls it in advance. Write errors are left to the final reports, because
 * they must not stop a search for violations.
 *
 * @param replays - the shell commands that replay the findings
 */
export async function markUnfinished(
  directory: string,
  kind: ResultKindName,
  soFar: OverallOutcome = decideOutcome([]),
  replays: readonly string[] = [],
): Promise<void> {
  const at = (name: string): string => path.join(directory, name);
  const causes = [...soFar.reasons, ...soFar.excused];
  const findings = outcomeLines(soFar).map((text, i) => ({
    text,
    directory: causes[i]?.directory,
  }));
  const stored: UnfinishedResult = { schema: 1, kind, findings, replays };
  const outcome = addFailureReasons(soFar, [makeInfraFailureReason(UNFINISHED_TEXT)]);
  const command = JUNIT_COMMANDS[kind];
  await Promise.allSettled([
    writeJson(at(UNFINISHED_FILE), stored),
    // A resumed command has the page of its earlier attempt.
    rm(at(RESULT_PAGES[kind])),
    ...(command === undefined
      ? []
      : [
          writeAtomically(
            at('junit.xml'),
            outcomeJunit(outcome, { command, startedAt: undefined }),
          ),
        ]),
  ]);
}

/** Removes the mark. All reports of the result must have been written. */
export async function markFinished(directory: string): Promise<void> {
  await rm(path.join(directory, UNFINISHED_FILE), { force: true });
}
