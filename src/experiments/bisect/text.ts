import { assertNever, defined } from '../../lib/assert.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { plural } from '../../lib/text.ts';
import type { SearchResult, TestedCommit } from './search.ts';

export const shortenCommit = (id: string): string => id.slice(0, 12);

export function describeTestedCommit({ verdict, runs, passed, failed, why }: TestedCommit): string {
  return {
    good: `good: ${plural(passed, 'run')} passed`,
    bad: `bad: ${failed} of ${plural(runs, 'run')} showed the finding`,
    skip: `skip: ${indent(why ?? 'no run had a result')}`,
  }[verdict];
}

/** @param commits - the description of each suspect, with its author and subject */
export function describeSearch(
  { outcome, suspects, tested }: SearchResult,
  commits: string,
  hasBuild: boolean,
): string {
  const last = defined(tested.at(-1), 'a search tests its bad end');
  const id = shortenCommit(last.commit);
  switch (outcome) {
    case 'found':
      return `${suspects[0]} is the first bad commit\n  ${indent(commits)}\nIf the finding was much rarer before, this commit may only have made it frequent.`;
    case 'ambiguous':
      return `The first bad commit is one of these ${suspects.length}, because the older ones cannot be tested:\n  ${indent(commits)}`;
    case 'not-reproduced':
      return (
        `This machine does not reproduce the finding: the bad end ${id} passed ${plural(last.passed, 'run')}. No commit is named.\n` +
        'Run the command on the machine that had the finding, and commit any local changes that it had.'
      );
    case 'good-end-fails':
      return `The good end ${id} has the finding too. No commit is named.\nPass an older commit to --good.`;
    case 'untestable': {
      const [end, fix] =
        tested.length > 1
          ? ['good', 'Pass another commit to --good.']
          : [
              'bad',
              `The clone has only the tracked files and node_modules, so ${hasBuild ? '' : 'pass '}--build ${hasBuild ? 'must' : 'to'} create the rest.`,
            ];
      return `The ${end} end ${id} cannot be tested: ${indent(last.why ?? 'no run had a result')}\nNo commit is named. ${fix}`;
    }
    default:
      return assertNever(outcome);
  }
}

/** The output of a build and the subject of a commit may hold control characters. */
function indent(text: string): string {
  return text.split('\n').map(escapeToOneLine).join('\n  ');
}
