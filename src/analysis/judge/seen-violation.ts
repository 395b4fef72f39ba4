import { assert } from '../../lib/assert.ts';
import { FailureSelection } from './failure-selection.ts';
import type { JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';

/**
 * Adds a violation that was proved while the history was being written. It must not get lost when
 * the whole file is judged again and the budget ends, or the user interrupts, before that key is
 * decided.
 *
 * @throws InvariantError when the verdict on the whole file is valid (a bug in Gong)
 */
export function withSeen(verdict: JudgeVerdict, failure: ReportedFailure): JudgeVerdict {
  if (verdict.valid === false) return verdict;
  assert(
    verdict.valid === 'unknown',
    `a violation that was seen while the run went on is gone: ${failure.sentence}`,
  );
  const unknown = verdict.unknown.filter(({ key }) => key !== failure.key);
  const { keys } = verdict;
  // When reading was interrupted, the key may be missing from the verdict.
  const isCounted = unknown.length < verdict.unknown.length;
  const selection = new FailureSelection();
  selection.add(failure);
  const engines = { ...verdict.engines };
  for (const { key, engine } of verdict.unknown) {
    if (key === failure.key && engine !== null) engines[engine] = (engines[engine] ?? 1) - 1;
  }
  engines[failure.engine] = (engines[failure.engine] ?? 0) + 1;
  const { failures, stale } = selection.selected(failure.duringFaults);
  return {
    ...verdict,
    valid: false,
    keys: {
      ...keys,
      total: keys.total + (isCounted ? 0 : 1),
      invalid: 1,
      unknown: unknown.length,
    },
    engines,
    failures,
    stale,
    unknown,
  };
}
