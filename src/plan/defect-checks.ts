import { needsOf } from '../analysis/checks/table.ts';
import type { Workload } from '../contracts/workload.ts';
import { usageError } from '../lib/failure-message.ts';
import { INVENTED_VALUES_BUG } from '../targets/client-bugs.ts';
import { plantedStoreConflictError } from '../targets/planted/index.ts';
import { PLANTED_STORES } from '../targets/planted/stores.ts';
import type { SystemUnderTest } from './system.ts';

/**
 * Rejects a run that would pass despite its planted bug, or fail for an unrelated reason.
 *
 * @throws UserError (`usage`): GONG-E504 for a planted store, GONG-E505 for a client bug
 */
export function requireCompatibleDefect(
  { defect, nodes }: SystemUnderTest,
  workload: Workload,
  hasFaults: boolean,
): void {
  if (defect === undefined) return;
  if (PLANTED_STORES.has(defect.name)) {
    if (nodes > 1) throw plantedStoreConflictError(defect.name, `--nodes ${nodes}`);
    if (hasFaults) throw plantedStoreConflictError(defect.name, 'faults');
  }
  const isOfTransactions = defect === INVENTED_VALUES_BUG;
  const isIneffective = isOfTransactions
    ? !workload.functions.includes('txn')
    : 'fakeCompletion' in defect && needsOf(workload).spansKeys === true;
  if (!isIneffective) return;
  throw usageError({
    code: 'GONG-E505',
    what: `--defect ${defect.name} has no effect on the workload ${workload.name}`,
    why: `this defect affects only ${isOfTransactions ? 'transactions' : 'single reads and writes'}`,
    fix: isOfTransactions
      ? 'pass --workload list-append'
      : `pass --defect ${INVENTED_VALUES_BUG.name}`,
  });
}
