import type { AppliedExpectations } from './expectations.ts';
import { provesNothing, type Proof } from './nothing-proved.ts';
import type { JudgeVerdict } from './verdict.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';

/**
 * The exit code that a verdict stands for; the only place that returns 1.
 *
 * @param expectations - of `--expect`: violations that are all known count no more than if they were
 *   not there, and what else the verdict says counts
 */
export function exitOfVerdict(
  verdict: Proof & Pick<JudgeVerdict, 'keys'>,
  expectations?: AppliedExpectations,
): ExitCode {
  if (verdict.valid === false) {
    if (expectations?.excuses !== true) return EXIT.violation;
    return verdict.keys.unknown > 0 ? EXIT.unknown : EXIT.pass;
  }
  if (provesNothing(verdict)) return EXIT.provedNothing;
  return verdict.valid === 'unknown' ? EXIT.unknown : EXIT.pass;
}
