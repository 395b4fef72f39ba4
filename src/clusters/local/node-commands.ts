import { isDeepStrictEqual } from 'node:util';
import type { VersionChange, VersionControl } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';

/** The command for each node's next start. */
export interface NodeCommands {
  readonly specs: ReadonlyMap<NodeId, LaunchSpec>;
  /** Switches a node's entry in `specs`. Present only in a run with two versions. */
  readonly versions?: VersionControl;
}

/**
 * Builds the commands of both versions up front, so that errors appear before any node starts.
 *
 * @throws UserError (`usage`, GONG-E521) when both versions have the same commands
 */
export function nodeCommands(
  specsOf: (version?: string) => ReadonlyMap<NodeId, LaunchSpec>,
  change: VersionChange | undefined,
): NodeCommands {
  if (change === undefined) return { specs: specsOf() };
  const byAge = { older: specsOf(change.older), newer: specsOf(change.newer) };
  if (isDeepStrictEqual(byAge.older, byAge.newer)) {
    throw usageError({
      code: 'GONG-E521',
      what: `versions ${change.older} and ${change.newer} are started by the same command`,
      why: 'the run would only restart nodes and would not test an upgrade',
      fix: 'pass two different versions; in a target file, make launch use request.version',
    });
  }
  const specs = new Map(change.first === change.older ? byAge.older : byAge.newer);
  const changed = new Map<NodeId, string>();
  const install: VersionControl['selectVersion'] = (node, age) => {
    const before = changed.get(node) ?? change.first;
    specs.set(node, defined(byAge[age].get(node), `unknown node ${node}`));
    changed.set(node, change[age]);
    return { before, after: change[age] };
  };
  return { specs, versions: { selectVersion: install } };
}
