import { isDeepStrictEqual } from 'node:util';
import type { UpgradeVersionPair, NodeVersionSelector } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';

/** The command for each node's next start. */
export interface NodeLaunchSpecs {
  readonly specs: ReadonlyMap<NodeId, LaunchSpec>;
  /** Switches a node's entry in `specs`. Present only in a run with two versions. */
  readonly versions?: NodeVersionSelector;
}

/**
 * Builds the commands of both versions up front, so that errors appear before any node starts.
 *
 * @throws UserError (`usage`, GONG-E521) when both versions have the same commands
 */
export function buildNodeLaunchSpecs(
  specsOf: (version?: string) => ReadonlyMap<NodeId, LaunchSpec>,
  change: UpgradeVersionPair | undefined,
): NodeLaunchSpecs {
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
  const install: NodeVersionSelector['selectVersion'] = (node, age) => {
    const before = changed.get(node) ?? change.first;
    specs.set(node, defined(byAge[age].get(node), `unknown node ${node}`));
    changed.set(node, change[age]);
    return { before, after: change[age] };
  };
  return { specs, versions: { selectVersion: install } };
}
