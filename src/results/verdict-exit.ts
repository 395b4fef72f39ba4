import type { AppliedExpectations } from './expectations.ts';
import { isVacuouslyValid, type VerdictSummary } from './nothing-proved.ts';
import type { JudgeVerdict } from './verdict.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';

/**
 * Returns the exit code for a verdict. This is the only source of exit code 1.
 *
 * @param expectations - if `--expect` covers all violations, the rest of the verdict decides
 */
export function exitCodeOfVerdict(
  verdict: VerdictSummary & Pick<JudgeVerdict, 'keys'>,
  expectations?: AppliedExpectations,
): ExitCode {
  if (verdict.valid === false) {
    if (expectations?.excuses !== true) return EXIT.violation;
    return verdict.keys.unknown > 0 ? EXIT.unknown : EXIT.pass;
  }
  if (isVacuouslyValid(verdict)) return EXIT.provedNothing;
  return verdict.valid === 'unknown' ? EXIT.unknown : EXIT.pass;
}
