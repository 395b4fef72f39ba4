import { kill } from '../../../nemesis/kill.ts';
import { noise } from '../../../nemesis/noise.ts';
import { partition } from '../../../nemesis/partition.ts';
import { pause } from '../../../nemesis/pause.ts';
import { reset } from '../../../nemesis/reset.ts';
import { slow } from '../../../nemesis/slow.ts';
import type { Nemesis, NemesisShape } from '../../contracts/nemesis.ts';
import { isLeaderlessService } from '../../contracts/servers.ts';
import type { Target } from '../../contracts/target.ts';
import { findShape } from '../../harness/faults/selection.ts';
import { listBackendRoles } from '../../lib/roles.ts';

/** The shapes of each kind that affect the links to a role, without the name of that role. */
const LINK_SHAPES: ReadonlyMap<string, readonly string[]> = new Map([
  [partition.kind, ['from=', 'all-from=']],
  [slow.kind, ['from=', 'all-from=']],
  [noise.kind, ['from=', 'all-from=']],
  [reset.kind, ['from=', 'response-from=', 'all-response-from=']],
]);

/**
 * Returns the shapes of a kind, with those for the servers on which the nodes of a target depend. The
 * instances of a service have no links to each other, so the usual shapes of link faults give way.
 */
export function adaptShapesToBackends(target: Target, nemesis: Nemesis): readonly NemesisShape[] {
  const { kind, shapes } = nemesis;
  const build = (names: readonly string[]): readonly NemesisShape[] =>
    names.flatMap((name) => findShape(nemesis, name) ?? []);
  const { list: servers } = target.servers ?? {};
  if (kind === kill.kind || kind === pause.kind) {
    const safe = (servers ?? []).filter((one) =>
      kind === kill.kind ? one.survivesKill : one.survivesPause,
    );
    return [...shapes, ...build(safe.map(({ role }) => `role=${role}`))];
  }
  const roles = listBackendRoles(target);
  const own = build(roles.flatMap((role) => LINK_SHAPES.get(kind)?.map((one) => one + role) ?? []));
  if (own.length === 0) return shapes;
  if (servers === undefined)
    return [...shapes, ...own.map((one) => ({ ...one, isOnlyByName: true, isForHunts: true }))];
  if (!isLeaderlessService(target)) return [...shapes, ...own];
  return [...shapes.map((one) => ({ ...one, isOnlyByName: true, isForHunts: false })), ...own];
}
