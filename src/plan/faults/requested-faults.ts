/** What the options say about the faults before these are planned. */
import type { Capability } from '../../contracts/cluster.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { readScheduleFile } from '../../harness/faults/schedule-file.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import type { ClusterKind } from '../cluster-kinds/kind.ts';
import { parseIntegerFlag } from '../flags/flag-values.ts';
import type { LoadedSystem } from '../load-system.ts';

const DEFAULT_SPARE_NODES = 2;
const SPARE_NODES_MAX = 4;

/** Returns the value of `--spares`, or a default if the run has faults that change the members. */
export function countSpareNodes(
  { spares, nemesis, schedule }: RunFlags,
  { clusterKind, capabilities, target }: LoadedSystem & { capabilities: ReadonlySet<Capability> },
  known: readonly Nemesis[],
): number {
  const usesSpares = ({ effects, requires }: Nemesis): boolean =>
    effects.includes('changes-members') && capabilities.has(requires) && hasSpares(clusterKind);
  const changing = known.filter(usesSpares).map(({ kind }) => kind);
  if (spares === undefined) {
    const specs = nemesis.split(',').map((spec) => spec.trim().split(':')[0] ?? '');
    const kinds = schedule === undefined ? specs : readScheduledFaultKinds(schedule);
    return kinds.some((kind) => changing.includes(kind)) ? DEFAULT_SPARE_NODES : 0;
  }
  const count = parseIntegerFlag('--spares', spares, { min: 0, max: SPARE_NODES_MAX });
  if (count === 0 || changing.length > 0) return count;
  throw usageError({
    code: 'GONG-E165',
    what: `--spares ${spares} cannot be used with ${clusterKind.startsNodes ? target.name : clusterKind.flag}`,
    why: 'spare nodes are useful only if Gong can change the cluster membership',
    fix: hasSpares(clusterKind)
      ? 'remove --spares, define admin in the target file, or declare the effect changes-members in a custom fault'
      : 'remove --spares',
  });
}

function hasSpares({ capabilities, nodeCount }: ClusterKind): boolean {
  return capabilities.has('membership') && nodeCount === undefined;
}

export function listRequestedFaults({
  nemesis,
  auditFaults = '',
  schedule,
}: RunFlags): readonly string[] {
  const scheduled = schedule === undefined ? [] : readScheduledFaultKinds(schedule);
  return [...nemesis.split(','), ...auditFaults.split(','), ...scheduled];
}

/** Ignores an invalid schedule, which `planRunFaults` rejects later. */
function readScheduledFaultKinds(schedule: string): readonly string[] {
  try {
    return readScheduleFile(schedule).faults.map(({ kind }) => kind);
  } catch {
    return [];
  }
}

export function hasAudit({ audit, auditFaults }: RunFlags): boolean {
  return audit ?? auditFaults !== undefined;
}
