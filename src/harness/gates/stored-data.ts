import type { InjectedFault } from '../../contracts/evidence.ts';
import type { DiskObservation } from '../../contracts/cluster.ts';
import { describeDurableFile, type StoredData } from '../../contracts/storage.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import type { FaultGateInput } from './faults.ts';
import { checkGate, type GateResult } from './result.ts';

export interface StoredDataInput extends Pick<FaultGateInput, 'faults' | 'promises'> {
  /** Absent if the nodes have no disks of their own, as in the simulator. */
  readonly storedData?: StoredData | undefined;
}

/**
 * Groups the faults that act on the files of nodes by their `--nemesis` entries. One fault of each
 * group must strike data, because some nodes have none and some faults strike other files.
 */
export function groupStorageFaults({
  faults,
  promises,
}: StoredDataInput): ReadonlyMap<string, readonly InjectedFault[]> {
  const onFiles = faults
    .filter((one) => one.outcome === 'injected')
    .filter(({ disks = [] }) => disks.some(({ type }) => type !== 'damage'));
  return Map.groupBy(onFiles, ({ fault, kind }) => {
    const { spec = kind, isScheduled, mayOverlap } = promises?.[fault] ?? {};
    return isScheduled === true || mayOverlap === true ? kind : spec;
  });
}

const nameGate = (word: string): string => `data-${word.replaceAll(':', '-')}`;

/** Returns whether the faults of this kind or shape have failed their check. */
export function hasMissedData(
  { kind, shape }: Pick<InjectedFault, 'kind' | 'shape'>,
  failures: readonly SanityCheckFailure[],
): boolean {
  return failures.some(
    ({ gate }) => gate === nameGate(kind) || gate === nameGate(`${kind}:${shape}`),
  );
}

/** Checks that the storage faults had the data of the store at risk. */
export function checkStoredDataGates(input: StoredDataInput): readonly GateResult[] {
  const { storedData: data } = input;
  if (data === undefined) return [];
  return Array.from(groupStorageFaults(input), ([word, faults]) => {
    const missing = describeMissedData(faults, data);
    const sentence = `expected ${word} to strike the data of the store, but ${missing}`;
    return checkGate(nameGate(word), missing === undefined, sentence);
  });
}

function describeMissedData(
  faults: readonly InjectedFault[],
  data: StoredData,
): string | undefined {
  const { elsewhere, untestedFiles, unreadFiles } = data;
  if (elsewhere !== undefined)
    return `${elsewhere.node} keeps ${elsewhere.file} outside the disk, and reads it after a restart: name the data directory with --data-dir (for --compose) or container.dataDir`;
  const seen = faults
    .flatMap(({ disks = [] }) => disks)
    .filter((one) => one.type !== 'write' || !one.isHealed);
  const mayDiscard = seen.some((one) => one.type === 'storage' && one.discarded !== undefined);
  if (mayDiscard && untestedFiles.length > 0) {
    const files = untestedFiles.slice(0, 5).map(describeDurableFile).join(', ');
    return `Gong cannot undo the unsynced changes of ${files}: keep all files in dataDir (with sharesDataDir if the nodes share them), or use --cluster docker`;
  }
  const withData = seen.filter(({ node }) => data.nodes.includes(node));
  if (withData.length === 0) {
    const logs =
      unreadFiles.length === 0 ? '' : ` (never read: ${unreadFiles.slice(0, 5).join(', ')})`;
    return `no victim read a file that it had changed under load${logs}: the store must keep its data in dataDir, or in the directory of --data-dir (for --compose) or container.dataDir; Gong cannot see reads with O_NOATIME, or of attributes alone`;
  }
  const struck = withData.map(listStruckFiles);
  if (struck.some((files) => files?.some((file) => !unreadFiles.includes(file)) ?? true))
    return undefined;
  const logs = [...new Set(struck.flat())];
  return logs.length === 0
    ? 'it failed or delayed no file operation: use longer faults or a higher --rate, and note that a slow disk delays only syncs'
    : `it struck only ${logs.join(', ')}, which the store never reads: use more or longer faults`;
}

/** Returns undefined if the fault affects every file of the node. */
function listStruckFiles(seen: DiskObservation): readonly string[] | undefined {
  if (seen.type === 'storage') return seen.files;
  if (seen.type !== 'write' || seen.storeWrites === undefined) return undefined;
  return seen.storeWrites > 0 ? undefined : [];
}
