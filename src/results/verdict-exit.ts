import type { KnownViolationsReport } from './expectations.ts';
import { isVacuouslyValid, type ValidityAndCompletedCount } from './nothing-proved.ts';
import type { JudgeVerdict } from './verdict.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import type { LossCheck } from './excuses.ts';

/**
 * Returns the exit code for a verdict.
 *
 * @param expectations - if `--expect` covers all violations, the rest of the verdict decides
 */
export function exitCodeOfVerdict(
  verdict: ValidityAndCompletedCount & Pick<JudgeVerdict, 'keys'>,
  expectations?: Pick<KnownViolationsReport, 'excuses'>,
  losses?: LossCheck,
): ExitCode {
  if (verdict.valid === false) {
    if (expectations?.excuses !== true) return EXIT.violation;
    return verdict.keys.unknown > 0 || losses?.undecided !== undefined ? EXIT.unknown : EXIT.pass;
  }
  if (isVacuouslyValid(verdict)) return EXIT.provedNothing;
  return verdict.valid === 'unknown' ? EXIT.unknown : EXIT.pass;
}
