import { type Cluster, isCapableOf } from '../../contracts/cluster.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { UserError } from '../../lib/user-error.ts';
import { errorMessage } from '../../lib/text.ts';

/**
 * Lets every nemesis that this cluster supports undo whatever its faults may have left. When one
 * fails, the others still heal.
 *
 * @throws UserError (`infrastructure`, GONG-E128) when one or more failed. If only one failed, and
 *   with a `UserError`, that error is thrown instead.
 */
export async function healEverything(cluster: Cluster, nemeses: Iterable<Nemesis>): Promise<void> {
  const failed: { readonly kind: string; readonly error: unknown }[] = [];
  for (const nemesis of nemeses) {
    if (!isCapableOf(cluster, nemesis.requires)) continue;
    try {
      await nemesis.healAll(cluster);
    } catch (error) {
      failed.push({ kind: nemesis.kind, error });
    }
  }
  const [first] = failed;
  if (first === undefined) return;
  if (failed.length === 1 && first.error instanceof UserError) throw first.error;
  const reasons = failed.map(({ kind, error }) => {
    const reason = errorMessage(error);
    return `${kind}: ${reason}`;
  });
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E128',
    what: `what ${failed.map(({ kind }) => kind).join(', ')} did cannot be undone for certain`,
    why: reasons.join('; '),
    fix: 'look into the logs of the nodes, see that nothing is left stopped or cut, and run again',
    cause: first.error,
  });
}
