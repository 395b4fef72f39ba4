/** Decides what a release check runs next, and what its attempts mean. */
import { formatTable } from '../../report/text/table.ts';
import { type Attempt, describeAttempts, isFailure, listLastAttempts } from './attempts.ts';
import type { Scenario } from './scenario.ts';

const LONG_FORM_MINUTES_MAX = 12;
const STATUSES = ['passed', 'failed', 'inconclusive', 'skipped', 'not run'];

/**
 * Returns the scenarios that have not run, followed by those that were skipped or inconclusive.
 *
 * @param limits - the performance limits. Only their failures are repeated, because a busy machine
 *   can cause them.
 */
export function listPending<One extends Pick<Scenario, 'name'>>(
  scenarios: readonly One[],
  attempts: readonly Attempt[],
  limits: readonly One[],
): readonly One[] {
  const statusOf = ({ name }: One) => attempts.findLast((one) => one.name === name)?.status;
  const hasRun = (one: One): number => Number(statusOf(one) !== undefined);
  return scenarios
    .filter((one) => statusOf(one) !== 'passed')
    .filter((one) => statusOf(one) !== 'failed' || limits.some(({ name }) => name === one.name))
    .toSorted((a, b) => hasRun(a) - hasRun(b));
}

/** The exit code is 0 if every scenario passed, 1 if one failed or proved nothing, and otherwise 2. */
export function summarizeResults(
  names: readonly string[],
  recorded: readonly Attempt[],
): { readonly text: string; readonly exit: number } {
  const attempts = recorded.filter(({ name }) => names.includes(name));
  const last = listLastAttempts(attempts);
  const results = names.map((name) => last.find((one) => one.name === name));
  const count = (status: string): number =>
    results.filter((one) => (one?.status ?? 'not run') === status).length;
  const totals = STATUSES.map((one) => `${count(one)} ${one}`);
  const rows = names.map((name, i) => [name, ...formatResult(results[i])]);
  const table = formatTable([['SCENARIO', 'RESULT', 'FORM', 'MINUTES', 'NOTE'], ...rows]);
  return {
    text: [...table, '', ...describeAttempts(attempts), totals.join(', '), ''].join('\n'),
    exit: last.some(isFailure) ? 1 : count('passed') < names.length ? 2 : 0,
  };
}

function formatResult(result: Attempt | undefined): readonly string[] {
  if (result === undefined) return ['not run', '', '', ''];
  const { status, isShort, minutes } = result;
  const isTooLong = !isShort && minutes >= LONG_FORM_MINUTES_MAX;
  const advice = isTooLong
    ? `took over ${LONG_FORM_MINUTES_MAX} minutes; see Scenario.isLengthy`
    : '';
  return [status, isShort ? 'short' : 'long', minutes.toFixed(1), advice];
}
