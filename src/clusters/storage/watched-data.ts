import type { NodeId } from '../../contracts/names.ts';
import type { DataSearch, DurableFile, StoredData } from '../../contracts/storage.ts';
import type { DataLayout } from '../data-layout.ts';
import type { DiskOwners } from '../data-tracker.ts';
import { DirectoryDataLocator } from '../local/data-locator.ts';
import type { NodeFileUsage } from './protocol.ts';

type DurableEntry = NodeFileUsage['durable'][number];

/** Adds the knowledge of the system call filter: renames, and the changes that it cannot undo. */
export class WatchedDataLocator extends DirectoryDataLocator {
  readonly #readUsage: () => Promise<readonly NodeFileUsage[]>;

  constructor(
    layout: DataLayout,
    owners: DiskOwners,
    readUsage: () => Promise<readonly NodeFileUsage[]>,
  ) {
    super(layout, owners);
    this.#readUsage = readUsage;
  }

  override async findData(search: DataSearch): Promise<StoredData> {
    const data = await super.findData(search);
    const usage = await this.#readUsage();
    const renames = new Map(usage.flatMap((one) => one.renames));
    const unread = new Set(data.unreadFiles);
    return {
      ...data,
      // A temporary file holds data if its later name does.
      unreadFiles: data.unreadFiles.filter((file) => unread.has(renames.get(file) ?? file)),
      untestedFiles: listDurableFiles(usage, (one) => one.isUntested && this.isData(one)),
    };
  }

  isData({ path, file }: DurableEntry): boolean {
    return this.wasRead(path) || this.wasRead(file);
  }

  protected override async listSuspects(node: NodeId): Promise<readonly string[]> {
    const usage = (await this.#readUsage()).find((one) => one.node === node);
    const suspects = (usage?.durable ?? []).filter((one) => one.isUntested && !this.isData(one));
    return suspects.map(({ path }) => path);
  }
}

/** Returns each file and reason once. */
export function listDurableFiles(
  usage: readonly NodeFileUsage[],
  isWanted: (entry: DurableEntry) => boolean,
): readonly DurableFile[] {
  const LISTED_FILES_MAX = 20;
  const entries = usage.flatMap(({ durable }) => durable.filter(isWanted));
  const unique = new Map(
    entries.map(({ file, reason }) => [`${reason} ${file}`, { file, reason }]),
  );
  return [...unique.values()].slice(0, LISTED_FILES_MAX);
}
