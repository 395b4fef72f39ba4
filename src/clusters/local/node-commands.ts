import { isDeepStrictEqual } from 'node:util';
import type { VersionChange, VersionControl } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';

/** The command that starts each node next time. */
export interface NodeCommands {
  readonly specs: ReadonlyMap<NodeId, LaunchSpec>;
  /** Changes `specs`; present in a run with two versions. */
  readonly versions?: VersionControl;
}

/**
 * Asks for the commands of both versions at once, so that a mistake shows before any node runs.
 *
 * @throws UserError (`usage`, GONG-E521) when both versions are started alike
 */
export function nodeCommands(
  specsOf: (version?: string) => ReadonlyMap<NodeId, LaunchSpec>,
  change: VersionChange | undefined,
): NodeCommands {
  if (change === undefined) return { specs: specsOf() };
  const byAge = { older: specsOf(change.older), newer: specsOf(change.newer) };
  if (isDeepStrictEqual(byAge.older, byAge.newer)) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E521',
      what: `the versions ${change.older} and ${change.newer} are started by the same command`,
      why: 'the run would only restart nodes, and prove nothing about an upgrade',
      fix: 'name two different versions; in a target file, let launch use the version of its request',
    });
  }
  const specs = new Map(change.first === change.older ? byAge.older : byAge.newer);
  const changed = new Map<NodeId, string>();
  const install: VersionControl['install'] = (node, age) => {
    const before = changed.get(node) ?? change.first;
    specs.set(node, defined(byAge[age].get(node), `there is no node ${node}`));
    changed.set(node, change[age]);
    return { before, after: change[age] };
  };
  return { specs, versions: { install } };
}
