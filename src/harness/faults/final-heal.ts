import { type Cluster, hasCapability } from '../../contracts/cluster.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { UserError } from '../../lib/user-error.ts';
import { errorMessage } from '../../lib/text.ts';

/**
 * Lets every supported nemesis undo its remaining faults, even if another one fails to.
 *
 * @throws UserError (`infrastructure`, GONG-E128) if any failed. A single failure that is already a
 *   `UserError` is rethrown unchanged
 */
export async function healEverything(cluster: Cluster, nemeses: Iterable<Nemesis>): Promise<void> {
  const failed: { readonly kind: string; readonly error: unknown }[] = [];
  for (const nemesis of nemeses) {
    if (!hasCapability(cluster, nemesis.requires)) continue;
    try {
      await nemesis.healAll(cluster);
    } catch (error) {
      failed.push({ kind: nemesis.kind, error });
    }
  }
  const [first] = failed;
  if (first === undefined) return;
  if (failed.length === 1 && first.error instanceof UserError) throw first.error;
  const reasons = failed.map(({ kind, error }) => `${kind}: ${errorMessage(error)}`);
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E128',
    what: `could not heal the faults of ${failed.map(({ kind }) => kind).join(', ')}`,
    why: reasons.join('; '),
    fix: 'check the node logs, make sure that no node is still stopped or partitioned, and run again',
    cause: first.error,
  });
}
