import type { Nemesis, NemesisShape } from '../../contracts/nemesis.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { SystemUnderTest } from './system.ts';

type ClusterLimits = Pick<SystemUnderTest, 'unsupportedFaults' | 'isInContainers'>;
type NemesesByKind = ReadonlyMap<string, Nemesis>;

/**
 * Returns the nemeses without the shapes that the cluster cannot inject.
 *
 * @param specs - the value of `--nemesis`
 * @throws UserError (`usage`, GONG-E024) if `--nemesis` names such a fault
 */
export function dropUnsupportedShapes(
  system: ClusterLimits,
  nemeses: NemesesByKind,
  specs: string,
): NemesesByKind {
  for (const spec of specs.split(',')) requireSupportedFault(system, spec.trim());
  return filterShapes(
    nemeses,
    ({ shape }, kind) => !system.unsupportedFaults.has(`${kind}:${shape}`),
  );
}

/** @param spec - `kind` or `kind:shape` */
export function requireSupportedFault(
  { unsupportedFaults, isInContainers }: ClusterLimits,
  spec: string,
): void {
  const why = unsupportedFaults.get(spec) ?? unsupportedFaults.get(spec.split(':', 1)[0] ?? '');
  if (why === undefined) return;
  throw usageError({
    code: 'GONG-E024',
    what: `this cluster does not support ${spec} faults`,
    why,
    fix: `remove ${spec}, or ${isInContainers ? 'change the stack or its options' : 'pass --cluster docker'}`,
  });
}

/**
 * Returns the nemeses without the shapes that need a leader, if the target has no leader.
 *
 * @param specs - the value of `--nemesis`
 * @throws UserError (`usage`, GONG-E154) if `--nemesis` names such a shape
 */
export function dropUnusableLeaderShapes(
  target: Target,
  nemeses: NemesesByKind,
  specs: string,
): NemesesByKind {
  if (target.hasLeader === true) return nemeses;
  // A fixed primary can be identified, but there is no failover if it is hit.
  const isPossible = ({ hitsLeader, needsLeader = false }: NemesisShape): boolean =>
    !hitsLeader && (!needsLeader || target.onlyFollowersDial === true);
  for (const word of specs.split(',').map((one) => one.trim())) {
    const [kind = '', shape] = word.split(':');
    const named = nemeses.get(kind)?.shapes.find((one) => one.shape === shape);
    if (named === undefined || isPossible(named)) continue;
    throw usageError({
      code: 'GONG-E154',
      what: `--nemesis ${word} needs a leader, but ${target.name} does not declare one`,
      why: 'the target does not set hasLeader: true, so Gong cannot identify the leader',
      fix: `choose another shape of ${kind}, or set hasLeader and return role and term from the target's probe`,
    });
  }
  return filterShapes(nemeses, isPossible);
}

function filterShapes(
  nemeses: NemesesByKind,
  isKept: (shape: NemesisShape, kind: string) => boolean,
): NemesesByKind {
  return new Map(
    Array.from(nemeses, ([kind, nemesis]) => [
      kind,
      { ...nemesis, shapes: nemesis.shapes.filter((shape) => isKept(shape, kind)) },
    ]),
  );
}
