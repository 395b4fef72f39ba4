import { setTimeout as sleep } from 'node:timers/promises';
import type { DataLocator, ProcessControl } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { DataSearch, StoredData } from '../contracts/storage.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import { KeyedSerialQueue } from '../lib/serial-queue.ts';
import { toNamePattern } from './storage/sites.ts';

/** Only the most recently changed files of a node are watched. */
const WATCHED_FILES_MAX = 64;
/** A store may respond to probes before it has read its files. */
const LATE_READS = { polls: 10, intervalMs: 100 };

/** The nodes whose disks fail. */
export interface DiskOwners {
  readonly processes: ProcessControl;
  readonly isShuttingDown: boolean;
  /** Treats exits of the node as expected until disposal. */
  allowExits(node: NodeId): Disposable;
}

/** A file with contents on a node's disk. */
export interface ListedFile {
  /** Relative to the data directory. */
  readonly path: string;
  readonly writtenMs: number;
  /** True if the file has been read since its last change. */
  readonly wasRead: boolean;
}

/** Keeps files open, so that their access times show reads even after their removal. */
export interface ReadWatch extends AsyncDisposable {
  readonly paths: readonly string[];
  listRead(): Promise<readonly string[]>;
}

interface NodeFiles {
  /** The time of the last change of each file that has changed under load. */
  readonly changed: Map<string, number>;
  /** The files that the first process under load left unchanged. Only a restart rewrites them. */
  startFiles?: ReadonlySet<string>;
  watch?: ReadWatch | undefined;
  hasData: boolean;
}

/**
 * Finds the data of a store by its behaviour: a file holds data if a node changes it under load and
 * reads it again. No store reads its diagnostic log, whatever its name.
 */
export abstract class DataTracker implements DataLocator {
  protected loadStartMs: number | undefined;
  readonly #owners: DiskOwners;
  readonly #nodes = new Map<NodeId, NodeFiles>();
  readonly #queue = new KeyedSerialQueue();
  /** The patterns of the files that a restart has found, and of those that a node has read. */
  readonly #watched = new Set<string>();
  readonly #read = new Set<string>();

  constructor(owners: DiskOwners) {
    this.#owners = owners;
  }

  abstract markLoadStart(checksElsewhere: boolean): Promise<void>;

  protected abstract listFiles(node: NodeId): Promise<readonly ListedFile[]>;

  /** Omits the paths that do not exist. */
  protected abstract watchReads(node: NodeId, paths: readonly string[]): Promise<ReadWatch>;

  /** Returns further paths to watch, whose reads matter even if the node is known to have data. */
  protected async listSuspects(_node: NodeId): Promise<readonly string[]> {
    return [];
  }

  /** Must precede any step that changes, reads or unmounts the node's files. Releases them. */
  inspect(node: NodeId): Promise<void> {
    return this.#queue.run(node, () => this.#inspect(node));
  }

  /** Must be called while the node is down. */
  watchRestart(node: NodeId): Promise<void> {
    return this.#queue.run(node, async () => {
      if (this.loadStartMs === undefined) return;
      await this.#inspect(node);
      const files = this.#filesOf(node);
      const newest = [...files.changed].toSorted((a, b) => b[1] - a[1]).slice(0, WATCHED_FILES_MAX);
      // A recovery that a crash has interrupted may have read only some of the files.
      const isUnread = (path: string): boolean =>
        this.#watched.has(toPattern(path)) && !this.wasRead(path);
      const own = newest.map(([path]) => path).filter((path) => !files.hasData || isUnread(path));
      const paths = [...own, ...(await this.listSuspects(node))];
      if (paths.length === 0) return;
      files.watch = await this.watchReads(node, paths);
      for (const path of files.watch.paths) this.#watched.add(toPattern(path));
    });
  }

  async findData({ groups, waitUntilReady }: DataSearch): Promise<StoredData> {
    for (const node of this.#nodes.keys()) await this.inspect(node);
    const hasData = (node: NodeId): boolean => this.#filesOf(node).hasData;
    const restarted = new Set<NodeId>();
    for (const group of groups)
      for (const node of group) {
        if (group.some(hasData) || restarted.has(node)) continue;
        restarted.add(node);
        await this.restartToObserve(node, waitUntilReady);
      }
    return {
      nodes: [...this.#nodes.keys()].filter(hasData),
      unreadFiles: [...this.#watched.difference(this.#read)],
      untestedFiles: [],
    };
  }

  wasRead(path: string): boolean {
    return this.#read.has(toPattern(path));
  }

  /** Some faults restart no node. The history is complete, so this restart affects no verdict. */
  protected async restartToObserve(
    node: NodeId,
    waitUntilReady: DataSearch['waitUntilReady'],
  ): Promise<void> {
    const { processes } = this.#owners;
    if (processes.pid(node) === undefined) return;
    // The allowance lasts until the cluster stops.
    this.#owners.allowExits(node);
    await processes.kill(node);
    await this.watchRestart(node);
    await processes.start(node);
    await waitUntilReady(node);
    const { watch } = this.#filesOf(node);
    for (let left = LATE_READS.polls; left > 0 && (await watch?.listRead())?.length === 0; left--)
      await sleep(LATE_READS.intervalMs);
    await this.inspect(node);
  }

  async #inspect(node: NodeId): Promise<void> {
    const { loadStartMs } = this;
    if (loadStartMs === undefined) return;
    const files = this.#filesOf(node);
    {
      await using watch = takeWatch(files);
      for (const path of (await watch?.listRead()) ?? []) this.#recordRead(files, path);
    }
    if (files.hasData) return;
    const listed = await this.listFiles(node);
    const changed = listed.filter(({ writtenMs }) => writtenMs > loadStartMs);
    if (changed.length > 0)
      files.startFiles ??= new Set(
        listed.filter(({ writtenMs }) => writtenMs <= loadStartMs).map(({ path }) => path),
      );
    for (const { path, writtenMs, wasRead } of changed) {
      if (files.startFiles?.has(path) === true) continue;
      files.changed.set(path, writtenMs);
      // Linux updates the access time only at the first read after a change.
      if (wasRead) this.#recordRead(files, path);
    }
  }

  #recordRead(files: NodeFiles, path: string): void {
    this.#read.add(toPattern(path));
    files.hasData ||= files.changed.has(path);
  }

  #filesOf(node: NodeId): NodeFiles {
    return getOrCreate(this.#nodes, node, () => ({ changed: new Map(), hasData: false }));
  }
}

/** An absolute path is outside the data directory, and stands for itself. */
function toPattern(path: string): string {
  return path.startsWith('/') ? path : toNamePattern(path);
}

function takeWatch(files: NodeFiles): ReadWatch | undefined {
  const { watch } = files;
  files.watch = undefined;
  return watch;
}
