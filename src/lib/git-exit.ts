import { EXIT } from './exit-codes.ts';

/** The exit codes of `git bisect run`. A code above 127 ends the bisection. */
export const GIT_EXIT = { skip: 125, abort: 128 } as const;

/** Git takes every code below 128 except 0 and 125 for a bad commit, so a mistake in the command must not return one. */
export function toGitExit(exit: number): number {
  if (exit === EXIT.provedNothing) return GIT_EXIT.skip;
  const isKept = exit === EXIT.pass || exit === EXIT.violation || exit > GIT_EXIT.abort;
  return isKept ? exit : GIT_EXIT.abort;
}
