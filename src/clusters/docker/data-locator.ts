import type { IncomingMessage } from 'node:http';
import type Dockerode from 'dockerode';
import type { DataLocation, DataLocator } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { mayHoldData } from '../../lib/data-files.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { DiskManager } from './disk-manager.ts';
import type { ClusterSetupContext } from './pod-feature.ts';
import type { PodProcessManager } from './pods.ts';
import { runTool } from './volumes.ts';

interface WrittenFile {
  /** The path in the node's container. */
  readonly path: string;
  /** The time of the last write, on the clock of the Docker host. */
  readonly writtenMs: number;
}

/** Files may disappear during the search. */
const LIST_FILES_SCRIPT = `{ find . -type f -exec stat -c '%y %n' {} + 2>/dev/null || true; }`;

/** Compares the files on each node's disk with those in its other volumes and in its container. */
export class ContainerDataLocator implements DataLocator {
  readonly #context: ClusterSetupContext;
  readonly #manager: DiskManager;
  readonly #pods: PodProcessManager;
  #loadStartMs: number | undefined;
  /** The nodes that have written data to their disks. A later fault may have destroyed it. */
  readonly #users = new Set<NodeId>();
  /** The files outside the disk at the end of a node's first process. */
  readonly #firstFiles = new Map<NodeId, Promise<readonly WrittenFile[]>>();

  constructor(context: ClusterSetupContext, manager: DiskManager, pods: PodProcessManager) {
    this.#context = context;
    this.#manager = manager;
    this.#pods = pods;
  }

  async markLoadStart(): Promise<void> {
    const listed = await this.#manager.run(
      `mkdir -p /mark\ncd /mark\ntouch now\n${LIST_FILES_SCRIPT}`,
    );
    this.#loadStartMs = parseFiles(listed, '')[0]?.writtenMs;
    // A restart rewrites files such as a generated configuration, which would then look like data.
    this.#pods.beforeRestart(async (node) => {
      await getOrCreate(this.#firstFiles, node, () => this.#listFilesElsewhere(node, new Set()));
    });
  }

  async locate(node: NodeId): Promise<DataLocation> {
    if (this.#loadStartMs === undefined) return {};
    await this.inspectDisk(node);
    const first = (await this.#firstFiles.get(node)) ?? [];
    const file =
      first.find(this.#isData) ??
      (await this.#listFilesElsewhere(node, new Set(first.map(({ path }) => path)))).find(
        this.#isData,
      );
    return {
      ...(!this.#users.has(node) && { isUnused: true }),
      ...(file && { fileElsewhere: file.path }),
    };
  }

  /** Looks for data on the disk. This takes only milliseconds, so it may precede a destructive fault. */
  async inspectDisk(node: NodeId): Promise<void> {
    if (this.#loadStartMs === undefined || this.#users.has(node)) return;
    const listed = await this.#manager.run(
      `mounted ${node}\ncd /mnt/${node}\n${LIST_FILES_SCRIPT}`,
    );
    if (parseFiles(listed, this.#pods.getPod(node).dataDir ?? '').some(this.#isData))
      this.#users.add(node);
  }

  readonly #isData = ({ path, writtenMs }: WrittenFile): boolean =>
    writtenMs > (this.#loadStartMs ?? Infinity) && mayHoldData(path);

  /** The list may end at the first file with data. */
  async #listFilesElsewhere(
    node: NodeId,
    ignored: ReadonlySet<string>,
  ): Promise<readonly WrittenFile[]> {
    const { container } = this.#pods.getPod(node);
    const files = (await this.#listOtherMounts(node)).filter(({ path }) => !ignored.has(path));
    if (files.some(this.#isData)) return files;
    const changes: readonly { readonly Path: string }[] | null = await container.changes();
    const paths = (changes ?? []).map(({ Path }) => Path);
    const directories = new Set(paths.map((path) => path.slice(0, path.lastIndexOf('/'))));
    for (const path of paths) {
      if (ignored.has(path) || directories.has(path) || !mayHoldData(path)) continue;
      const file = { path, writtenMs: await readWriteTime(container, path) };
      files.push(file);
      if (this.#isData(file)) break;
    }
    return files;
  }

  async #listOtherMounts(node: NodeId): Promise<readonly WrittenFile[]> {
    const { Mounts } = await this.#pods.getPod(node).container.inspect();
    const mounts = Mounts.flatMap(({ Type, Name, Source, Destination, RW }) =>
      RW && Name !== this.#context.volumeOf(node) && (Type === 'volume' || Type === 'bind')
        ? [{ Type, Source: Name ?? Source, Target: `/node${Destination}` }]
        : [],
    );
    if (mounts.length === 0) return [];
    return parseFiles(
      await runTool(this.#context, ['sh', '-c', `cd /node && ${LIST_FILES_SCRIPT}`], mounts),
      '',
    );
  }
}

/** Parses the output of `LIST_FILES_SCRIPT`. The tools image has no time zone other than UTC. */
function parseFiles(listed: string, directory: string): readonly WrittenFile[] {
  return Array.from(listed.matchAll(/^(\S+) (\S+) \S+ \.(\/.+)/gm), ([, day, time, path]) => {
    return { path: `${directory}${path}`, writtenMs: Date.parse(`${day}T${time}Z`) };
  });
}

/** The bits of Go's `fs.FileMode` from this one up are 0 for an ordinary file. */
const FIRST_FILE_TYPE_BIT = 2 ** 19;

/** Returns 0 unless the path is an ordinary file with contents. */
async function readWriteTime(container: Dockerode.Container, path: string): Promise<number> {
  try {
    const response: IncomingMessage = await container.infoArchive({ path });
    const header = String(response.resume().headers['x-docker-container-path-stat']);
    const stat: { mode: number; size: number; mtime: string } = JSON.parse(
      Buffer.from(header, 'base64').toString(),
    );
    return stat.mode < FIRST_FILE_TYPE_BIT && stat.size > 0 ? Date.parse(stat.mtime) : 0;
  } catch (error) {
    if (error instanceof Error && 'statusCode' in error && error.statusCode === 404) return 0;
    throw error;
  }
}
