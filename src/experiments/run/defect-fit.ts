import { INVENTS_VALUES } from '../../targets/client-bugs.ts';
import { notForPlantedStore } from '../../targets/planted/index.ts';
import { PLANTED_STORES } from '../../targets/planted/stores.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { System } from './system.ts';

/**
 * Rejects a run that would pass despite its planted bug, or fail for an unrelated reason.
 *
 * @throws UserError (`usage`): GONG-E504 for a planted store, GONG-E505 for a client bug
 */
export function requireFittingDefect(
  { defect, nodes, workload }: System,
  hasFaults: boolean,
): void {
  if (defect === undefined) return;
  if (PLANTED_STORES.has(defect.name)) {
    if (nodes > 1) throw notForPlantedStore(defect.name, `--nodes ${nodes}`);
    if (hasFaults) throw notForPlantedStore(defect.name, 'faults');
  }
  const isOfTransactions = defect === INVENTS_VALUES;
  const isUnfit = isOfTransactions
    ? !workload.functions.includes('txn')
    : 'lie' in defect && workload.isolationBy === 'dependencies';
  if (!isUnfit) return;
  throw usageError({
    code: 'GONG-E505',
    what: `--defect ${defect.name} has no effect on the workload ${workload.name}`,
    why: `this defect affects only ${isOfTransactions ? 'transactions' : 'single reads and writes'}`,
    fix: isOfTransactions ? 'pass --workload list-append' : `pass --defect ${INVENTS_VALUES.name}`,
  });
}
