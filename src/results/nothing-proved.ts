import type { IsolationResult } from '../../checker/index.ts';
import type { JudgeVerdict } from './verdict.ts';

/** The fields of a verdict that determine whether it proves anything. */
export interface ValidityAndCompletedCount {
  readonly valid: boolean | 'unknown' | null;
  readonly completed: number | null;
}

/** Whether the history is valid only because no operation completed. */
export function isVacuouslyValid({ valid, completed }: ValidityAndCompletedCount): boolean {
  return valid === true && completed === 0;
}

type IsolationLevelFields = Partial<Pick<IsolationResult, 'levels' | 'strongest'>>;

/**
 * Returns a verdict for machine-readable output. If it proves nothing, `valid` and all levels
 * become `unknown`, so that a script that tests `valid` does not pass.
 */
export function markVacuousVerdictUnknown<
  Verdict extends ValidityAndCompletedCount &
    IsolationLevelFields & {
      readonly transactions?: ValidityAndCompletedCount & IsolationLevelFields;
    },
>(verdict: Verdict): Verdict {
  if (!isVacuouslyValid(verdict)) return verdict;
  const { levels, transactions } = verdict;
  const unknown = Object.keys(levels ?? {}).map((level) => [level, 'unknown']);
  return {
    ...verdict,
    valid: 'unknown',
    ...(levels && { levels: Object.fromEntries(unknown), strongest: [] }),
    ...(transactions && { transactions: markVacuousVerdictUnknown(transactions) }),
  };
}

/** The content of `verdict.json`. */
export interface StoredVerdict extends JudgeVerdict {
  /** Present if `valid` is unknown only because no operation completed. */
  readonly isVacuous?: true;
}

export function toStoredVerdict(verdict: JudgeVerdict): StoredVerdict {
  return isVacuouslyValid(verdict)
    ? { ...markVacuousVerdictUnknown(verdict), isVacuous: true }
    : verdict;
}

/** Restores `valid`, so that reports can distinguish an empty history from an exhausted budget. */
export function fromStoredVerdict({ isVacuous, ...verdict }: StoredVerdict): JudgeVerdict {
  if (isVacuous !== true) return verdict;
  const transactions = verdict.transactions && { ...verdict.transactions, valid: true };
  return { ...verdict, valid: true, ...(transactions && { transactions }) };
}
