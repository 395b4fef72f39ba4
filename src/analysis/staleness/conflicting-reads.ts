import { MISSING_INDEX, READ_KIND } from './effects.ts';
import type { RegisterAnalysis } from './register.ts';

/**
 * Finds disjoint pairs of reads that returned different versions, and that both began after both
 * versions were confirmed. Neither read is provably stale, because the writes were concurrent, but
 * each order of the writes makes one of them stale.
 *
 * @returns for each pair, a lower bound on the age of its stale read; 0 without timestamps
 */
export function findConflictingReads({
  versions,
  times,
  late,
  mayBeAtomic,
}: RegisterAnalysis): readonly number[] {
  if (versions === undefined || mayBeAtomic) return [];
  const { table, kind, of, confirmedAt } = versions;
  const staleRows = new Set(late.map(({ row }) => row));
  const agesNs: number[] = [];
  /** The invocations of the unpaired reads, which all returned the version `held`. */
  const unpaired: number[] = [];
  let held = MISSING_INDEX;
  for (let row = 0; row < table.size; row++) {
    const version = of[row] as number;
    if (kind[row] !== READ_KIND || version === MISSING_INDEX || staleRows.has(row)) continue;
    const begin = version === held ? undefined : unpaired.pop();
    if (begin !== undefined) {
      const confirmed = Math.max(confirmedAt[held] as number, confirmedAt[version] as number);
      if (confirmed < begin) {
        agesNs.push((times?.[begin] ?? 0) - (times?.[confirmed] ?? 0));
        continue;
      }
      unpaired.length = 0;
    }
    held = version;
    unpaired.push(table.invoke[row] as number);
  }
  return agesNs;
}
