import type { Configuration } from '../raft/core/types.ts';
import { isSameSet } from '../raft/core/configuration.ts';

/** Returns whether two configurations have the same members and addresses, in any order. */
export function hasSameMembers(a: Configuration, b: Configuration): boolean {
  if (a === b) return true;
  return (
    isSameSet(a.voters, b.voters) &&
    isSameSet(a.outgoing, b.outgoing) &&
    isSameSet(a.learners, b.learners) &&
    a.addresses.size === b.addresses.size &&
    [...a.addresses].every(([node, address]) => b.addresses.get(node) === address)
  );
}
