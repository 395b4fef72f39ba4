import type { SnapshotTraits } from '../../contracts/target.ts';
import { isOlder } from '../install/program-version.ts';

/** By default, a member keeps 5,000 entries before its last snapshot. */
export const ETCD_SNAPSHOTS: SnapshotTraits = {
  logPattern: /"applied snapshot"/,
  retainedWrites: 5_100,
};

/** Keeps so few entries that the short faults of a hunt cause snapshot transfers. */
export function shortenLog(release: string): Readonly<Record<string, string>> {
  if (isOlder(release, '3.5.14')) return {};
  const prefix = isOlder(release, '3.6') ? 'experimental-' : '';
  return { [`etcd.server.${prefix}snapshot-catchup-entries`]: '100' };
}
