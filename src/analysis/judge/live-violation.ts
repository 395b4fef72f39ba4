import { assert } from '../../lib/assert.ts';
import { FailureSelection } from './failure-selection.ts';
import type { JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';

/**
 * Adds a violation that live checking found, so that it survives if the recheck of the complete
 * file runs out of time or is interrupted before reaching that key.
 *
 * @throws InvariantError if the recheck found the history valid (a bug in Gong)
 */
export function addLiveViolation(verdict: JudgeVerdict, failure: ReportedFailure): JudgeVerdict {
  if (verdict.valid === false) return verdict;
  assert(
    verdict.valid === 'unknown',
    `the final check missed a violation that live checking found: ${failure.sentence}`,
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
