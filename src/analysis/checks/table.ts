// `gong check` loads this module for every history, so each check imports its code on demand.
import { isModulePath } from '../../lib/module-path.ts';
import type { EventualModel } from '../../results/eventual.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { EventualAnalysis, EventualCheckOptions } from '../eventual/check.ts';
import type { LoadedHistory } from '../histories/read.ts';

/** What a check needs from the options of a run and from the harness. */
export interface CheckNeeds {
  /** Each key is checked against the workload's model, so the harness can probe it for lost writes. */
  readonly isPerKey?: true;
  /** The check takes an isolation level. */
  readonly hasLevels?: true;
  /** The check orders transactions across keys, and needs unique values and a final read of each key. */
  readonly spansKeys?: true;
  /** Reads may lag. The load ends during the last fault, and the final reads follow a wait. */
  readonly allowsLag?: true;
  /** The invariants of a workload file run at the end, and need a final read of every key. */
  readonly hasInvariants?: true;
  /** Only the final reads tell a loss from a lag, so they are marked, and wait for a store with weak reads. */
  readonly judgesFinalReads?: true;
  /** The history must end with the `LeaseTerms` of the run. */
  readonly needsLeaseTerms?: true;
}

export type WholeHistoryOptions = Omit<EventualCheckOptions, 'model'>;

/** A check that runs once, on the complete history. Its name is also the model of its runs. */
export interface WholeHistoryCheck {
  readonly needs: CheckNeeds;
  /** True if an operation may name several keys, and so has no key of its own. */
  readonly hasKeysInValues?: boolean;
  /** @throws UserError (`usage`) if an operation does not belong to the check */
  judge(
    history: LoadedHistory,
    options: WholeHistoryOptions,
  ): Promise<Pick<JudgeVerdict, 'findings' | 'eventual'>>;
  /** Measures how far each read lagged, for the charts of the report page. */
  measureLag?(history: LoadedHistory, options: WholeHistoryOptions): Promise<EventualAnalysis>;
}

function makeEventualCheck(model: EventualModel, hasKeysInValues = false): WholeHistoryCheck {
  const analyze = async (history: LoadedHistory, options: WholeHistoryOptions) =>
    (await import('../eventual/check.ts')).checkEventualHistory(history, { ...options, model });
  return {
    needs: { allowsLag: true },
    hasKeysInValues,
    judge: async (history, options) => ({ eventual: (await analyze(history, options)).result }),
    measureLag: (history, options) => analyze(history, { ...options, describesReads: true }),
  };
}

const LEASE_TIMING_CHECK: WholeHistoryCheck = {
  needs: { needsLeaseTerms: true },
  judge: async (history) => ({
    findings: (await import('../leases/timing.ts')).judgeLeaseTiming(history),
  }),
};

const LISTING_CHECK: WholeHistoryCheck = {
  needs: { judgesFinalReads: true },
  judge: async (history, { checkBudget }) => ({
    findings: (await import('../listings/check.ts')).judgeListings(history, checkBudget),
  }),
};

export const WHOLE_HISTORY_CHECKS: ReadonlyMap<string, WholeHistoryCheck> = new Map([
  ['eventual-set', makeEventualCheck('eventual-set')],
  ['eventual-counter', makeEventualCheck('eventual-counter')],
  ['kafka', makeEventualCheck('kafka', true)],
  ['lease-timing', LEASE_TIMING_CHECK],
  ['listing', LISTING_CHECK],
]);

/** Returns the needs of the check that a workload names. */
export function needsOf({ check }: { readonly check?: string | undefined }): CheckNeeds {
  if (check === undefined) return { isPerKey: true };
  if (isModulePath(check)) return { hasInvariants: true, judgesFinalReads: true };
  if (check === 'dependencies') return { hasLevels: true, spansKeys: true };
  return WHOLE_HISTORY_CHECKS.get(check)?.needs ?? { hasLevels: true };
}
