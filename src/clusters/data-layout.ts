import path from 'node:path';
import type { NodeId } from '../contracts/names.ts';
import type { LaunchSpec } from '../contracts/target.ts';
import { usageError } from '../lib/failure-message.ts';
import type { UserError } from '../lib/user-error.ts';

/** Where the nodes on this machine keep their data. */
export interface DataLayout {
  /** Contains the data directories, each named after its node. */
  readonly dataDir: string;
  /** The nodes that all use the directory of the first of them. */
  readonly sharers?: readonly NodeId[] | undefined;
}

/** Returns the nodes that use the directory of this node, beginning with the one whose name it has. */
export function listSharers({ sharers = [] }: DataLayout, node: NodeId): readonly NodeId[] {
  return sharers.includes(node) ? sharers : [node];
}

export function findDataOwner(layout: DataLayout, node: NodeId): NodeId {
  return listSharers(layout, node)[0] ?? node;
}

export function locateData(layout: DataLayout, node: NodeId): string {
  return path.join(layout.dataDir, findDataOwner(layout, node));
}

/** Whether every command names the directory of the first node, and no other names its own. */
export function namesOneDirectory(
  dataDir: string,
  specs: ReadonlyMap<NodeId, LaunchSpec>,
): boolean {
  const [first = ''] = specs.keys();
  const names = (spec: LaunchSpec, node: string): boolean =>
    new RegExp(`${RegExp.escape(path.join(dataDir, node))}(?![\\w.-])`).test(JSON.stringify(spec));
  return [...specs].every(
    ([node, spec]) => names(spec, first) && (node === first || !names(spec, node)),
  );
}

/** The plan refuses such a fault unless the target fails to declare the shared directory. */
export function sharedDataError(action: string, sharers: readonly NodeId[]): UserError {
  return usageError({
    code: 'GONG-E024',
    what: `a fault cannot ${action}`,
    why: `${sharers.join(', ')} share one data directory`,
    fix: 'declare sharesDataDir: true in the target file, and use only faults that strike all nodes, such as power:all',
  });
}
