/** The faults that remain if the nodes share a data directory. */
import { lookUpShape, nemeses } from '../../../nemesis/index.ts';
import { nameNodes } from '../../clusters/launch-request.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { SystemUnderTest } from '../system.ts';

export type SharingSystem = Pick<SystemUnderTest, 'target' | 'nodes' | 'clusterKind'>;

const sharesData = ({ target, nodes }: SharingSystem): boolean =>
  target.sharesDataDir === true && nodes > 1;

const SHARED_DISK = 'the nodes share a data directory, so a failure of its disk strikes them all';

/**
 * Returns why a fault cannot strike a shared directory, and what to do. Undefined if it can.
 *
 * @param spec - `kind` or `kind:shape`
 */
export function findSharedDataProblem(
  system: SharingSystem,
  spec: string,
): { readonly why: string; readonly fix: string } | undefined {
  if (!sharesData(system)) return undefined;
  const [kind = '', shape] = spec.split(':');
  const nemesis = nemeses.get(kind);
  if (nemesis?.requires === 'wipe' || nemesis?.requires === 'damage') {
    const why = 'the nodes share a data directory, so none has a copy that could repair it';
    return { why, fix: `remove ${spec}` };
  }
  if (nemesis?.requires !== 'disks' || shape === undefined) return undefined;
  const known = lookUpShape({ kind, shape });
  if (known === undefined) return undefined;
  if (system.clusterKind.hasOwnDisks?.(nemesis, known) === true) {
    const why = `the nodes share a data directory, but ${system.clusterKind.flag} fails the disks of single nodes`;
    return { why, fix: `remove ${spec}, or pass --cluster local` };
  }
  if (known.strikesAll === true) return undefined;
  const shapes = nemesis.shapes.filter(({ strikesAll }) => strikesAll).map((one) => one.shape);
  return {
    why: SHARED_DISK,
    fix: `pass ${kind} alone, or with one of the shapes ${shapes.join(', ')}`,
  };
}

/** @throws UserError (`usage`, GONG-E024) if a schedule fails the shared disk of only some nodes */
export function requireAllSharers(
  system: SharingSystem & Pick<SystemUnderTest, 'spares'>,
  plan: readonly PlannedFault[],
): void {
  if (!sharesData(system)) return;
  const all = nameNodes(system.nodes + system.spares);
  for (const { kind, shape, resolved } of plan) {
    const { victims = all.slice(0, system.nodes) } = resolved ?? {};
    const spared = all.filter((node) => !victims.includes(node));
    if (nemeses.get(kind)?.requires !== 'disks' || spared.length === 0) continue;
    throw usageError({
      code: 'GONG-E024',
      what: `${kind}:${shape} would not strike ${spared.join(', ')}`,
      why: SHARED_DISK,
      fix:
        resolved === undefined
          ? `remove ${kind}, or the faults that need spare nodes`
          : 'list every node in "nodes" of the scheduled fault',
    });
  }
}
