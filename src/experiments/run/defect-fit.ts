import { INVENTS_VALUES } from '../../targets/client-bugs.ts';
import { notForPlantedStore } from '../../targets/planted/index.ts';
import { PLANTED_STORES } from '../../targets/planted/stores.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { System } from './system.ts';

/**
 * Refuses a run that would pass in spite of its planted bug, or fail for another reason.
 *
 * @throws UserError (`usage`): GONG-E504 for a planted store, GONG-E505 for a bug of the clients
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
    what: `--defect ${defect.name} does nothing to the workload ${workload.name}`,
    why: `it changes only ${isOfTransactions ? 'transactions' : 'single reads and writes'}`,
    fix: isOfTransactions ? 'pass --workload list-append' : `pass --defect ${INVENTS_VALUES.name}`,
  });
}
