import { EXIT } from '../../lib/exit-codes.ts';
import type { NamedFailure } from '../outcome/failure-name.ts';
import { inferCause } from '../outcome/finding-cause.ts';
import { isSameFinding, listDistinctFailures } from '../outcome/recurrence.ts';
import { compareTerms } from '../run/fix-confirmation.ts';
import type { ReplayFile } from '../../plan/replay-file.ts';
import type { TrialResult } from './trial.ts';
import type { FindingIdentity } from '../../results/finding.ts';

/**
 * What one run of a replay file says about its finding. Only `passed` is evidence of its absence.
 *
 * - `excused`: the run had such a violation, but `--expect` or the target excuses it
 * - `changed-terms`: the target's promise, the workload file or the audit differs from those of the finding
 */
export type ReplayOutcome =
  | 'recurred'
  | 'passed'
  | 'other-finding'
  | 'excused'
  | 'changed-terms'
  | 'inconclusive';

export interface JudgedReplay {
  readonly outcome: ReplayOutcome;
  /** The failure that is the finding, or else another finding. */
  readonly failure?: NamedFailure;
}

export function judgeReplay(
  { finding, terms }: { readonly finding: FindingIdentity } & Pick<ReplayFile, 'terms'>,
  { failures = [], excused = [], exit, record }: TrialResult,
): JudgedReplay {
  const shown = listDistinctFailures(failures);
  const same = shown.find((one) => isSameFinding({ ...one, cause: inferCause(one) }, finding));
  if (same !== undefined) return { outcome: 'recurred', failure: same };
  if (shown[0] !== undefined) return { outcome: 'other-finding', failure: shown[0] };
  if (exit !== EXIT.pass) return { outcome: 'inconclusive' };
  // The violation of an invariant has the kind `other` until it is named.
  const kind = finding.kind?.startsWith('invariant:') ? 'other' : finding.kind;
  if (
    excused.some(
      (one) =>
        kind === undefined ||
        isSameFinding({ finding: '', kind: one.kind }, { finding: finding.finding, kind }),
    )
  )
    return { outcome: 'excused' };
  const hasChanged = compareTerms(terms, record?.manifest) !== undefined;
  return { outcome: hasChanged ? 'changed-terms' : 'passed' };
}
