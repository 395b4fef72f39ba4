import type { DiskLook } from '../src/contracts/cluster.ts';
import type { InjectedFault } from '../src/contracts/evidence.ts';

/** The hint that ends messages about missing disk evidence. */
export const SEE_DISKS = 'see disks in cluster.jsonl and the node logs';

type Look<T extends DiskLook['type']> = Extract<DiskLook, { readonly type: T }>;

/** Returns the disk observations of one type, optionally for one node only. */
export function looksAt<T extends DiskLook['type']>(
  { disks = [] }: InjectedFault,
  type: T,
  node?: string,
): readonly Look<T>[] {
  return disks.filter(
    (look): look is Look<T> => look.type === type && (node === undefined || look.node === node),
  );
}

/** Describes the disk observations of one type. Nodes with the same description share a line. */
export function seenOf<T extends DiskLook['type']>(
  fault: InjectedFault,
  type: T,
  describe: (look: Look<T>) => string | undefined,
): readonly string[] {
  return [...Map.groupBy(looksAt(fault, type), describe)].flatMap(([text, looks]) =>
    text === undefined ? [] : [`${looks.map(({ node }) => node).join(', ')} ${text}`],
  );
}
