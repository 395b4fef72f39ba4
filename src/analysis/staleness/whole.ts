import { NEVER } from '../../../checker/index.ts';
import { NONE } from './effects.ts';
import type { Versions } from './versions.ts';

/**
 * Whether the versions capture every constraint of a register's history. If so, the measures
 * derived from them are exact; otherwise they are lower bounds.
 *
 * A compare-and-set that failed to find version `v` requires that `v` was not current at some
 * instant during it. Every order satisfies this if the write of `v` was invoked later, or may not
 * have taken effect, or if `v` was certainly overwritten before the compare-and-set ended.
 */
export function isAllSaid(versions: Versions, overwriters: Int32Array): boolean {
  const { table, notFound, writer, shownAt, isWhole } = versions;
  if (!isWhole) return false;
  return notFound.every(({ row, version }) => {
    const write = writer[version] as number;
    if (write > row || shownAt[version] === NEVER) return true;
    const by = overwriters[version] as number;
    return by !== NONE && (shownAt[by] as number) < (table.return[row] as number);
  });
}
