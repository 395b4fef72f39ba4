import { NEVER } from '../../../checker/index.ts';
import { NONE } from './effects.ts';
import type { Versions } from './versions.ts';

/**
 * Whether the versions of a register say all that its history does. Then the figures that are found from them are exact, and
 * otherwise they are lower bounds.
 *
 * A compare-and-set that found another value than that of version `v` says that there was an instant while it was under
 * way at which `v` was not the state. It adds nothing where every order has such an instant: where the write of `v`
 * began later than it or need not have taken effect, or `v` was certainly overwritten before it ended.
 *
 * @param overwriters - from `overwritersOf`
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
