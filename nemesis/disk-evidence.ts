import type { DiskObservation } from '../src/contracts/cluster.ts';
import type { InjectedFault } from '../src/contracts/evidence.ts';

/** The hint that ends messages about missing disk evidence. */
export const SEE_DISKS = 'see disks in cluster.jsonl and the node logs';

type Observation<T extends DiskObservation['type']> = Extract<
  DiskObservation,
  { readonly type: T }
>;

/** Returns the disk observations of one type, optionally for one node only. */
export function diskObservations<T extends DiskObservation['type']>(
  { disks = [] }: InjectedFault,
  type: T,
  node?: string,
): readonly Observation<T>[] {
  return disks.filter(
    (observation): observation is Observation<T> =>
      observation.type === type && (node === undefined || observation.node === node),
  );
}

/** Describes the disk observations of one type. Nodes with the same description share a line. */
export function describeDisks<T extends DiskObservation['type']>(
  fault: InjectedFault,
  type: T,
  describe: (observation: Observation<T>) => string | undefined,
): readonly string[] {
  return [...Map.groupBy(diskObservations(fault, type), describe)].flatMap(
    ([text, observations]) =>
      text === undefined ? [] : [`${observations.map(({ node }) => node).join(', ')} ${text}`],
  );
}
