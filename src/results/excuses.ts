import { EXIT } from '../lib/exit-codes.ts';
import type { AnomalyKindTally } from './anomalies.ts';
import type { KnownViolationsReport } from './expectations.ts';

/** The sanity check that some write had to survive the events of an excused loss. */
export const DURABILITY_GATE = 'durability';

/** The result of checking a history again, with the operations in the windows of a loss weakened. */
export interface LossCheck {
  /** In order, and without overlaps. Null stands for the start or the end of the run. */
  readonly windows: readonly { readonly startNs: number | null; readonly endNs: number | null }[];
  /** The share of the load's successful operations that overlap a window, from 0 to 1. */
  readonly operationShare: number;
  /** Why the check did not finish. The excuses then give exit code 2 instead of a pass. */
  readonly undecided?: string;
}

/** The effect of the excuses on a run with violations. */
export interface ExcuseDecision {
  /** `expectation` if `--expect` covers all violations, `promise` if some need the promise, and otherwise null. */
  readonly coveredBy: AnomalyKindTally['excusedBy'];
  /** True if the violations have left the exit code unchanged. */
  readonly isApplied: boolean;
}

/** The members of a run's outcome that concern its excuses. */
interface ExcuseFacts {
  readonly exit?: number;
  readonly anomalies?: readonly AnomalyKindTally[];
  readonly expectations?: KnownViolationsReport | null;
  readonly excuses?: ExcuseDecision;
}

export function decideExcuses(
  { anomalies = [], expectations }: ExcuseFacts,
  honorsPromise: boolean,
): ExcuseDecision {
  if (expectations?.excuses === true) return { coveredBy: 'expectation', isApplied: true };
  const isCovered = anomalies.length > 0 && anomalies.every((one) => one.excusedBy !== null);
  return { coveredBy: isCovered ? 'promise' : null, isApplied: isCovered && honorsPromise };
}

/** Older runs stored no decision. Any exit code but that of a violation shows that their excuses applied. */
export function readExcuseDecision(outcome: ExcuseFacts = {}): ExcuseDecision {
  return outcome.excuses ?? decideExcuses(outcome, outcome.exit !== EXIT.violation);
}

/** Returns the word with which reports mark a run whose violations were excused. */
export function nameAppliedExcuse(
  outcome: ExcuseFacts | undefined,
): 'known' | 'documented' | undefined {
  const { coveredBy, isApplied } = readExcuseDecision(outcome);
  if (!isApplied) return undefined;
  return coveredBy === 'expectation' ? 'known' : 'documented';
}
