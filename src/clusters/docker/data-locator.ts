import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import type Dockerode from 'dockerode';
import { extract } from 'tar-stream';
import type { DataLocation, DataLocator } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { FILE_HEAD_BYTES, mayHoldData } from '../../lib/data-files.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { shellQuote } from '../../lib/text.ts';
import type { DiskManager } from './disk-manager.ts';
import type { ClusterSetupContext } from './setup-context.ts';
import type { PodProcessManager } from './pods.ts';
import { runTool } from './volumes.ts';

interface WrittenFile {
  /** The path in the node's container. */
  readonly path: string;
  /** The time of the last write, on the clock of the Docker host. */
  readonly writtenMs: number;
  readonly readHead: () => Promise<Uint8Array>;
}

/** The first file with data outside a node's disk, or else the paths of all files there. */
interface SearchResult {
  readonly dataFile?: string;
  readonly paths?: ReadonlySet<string>;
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
  readonly #firstSearches = new Map<NodeId, Promise<SearchResult>>();

  constructor(context: ClusterSetupContext, manager: DiskManager, pods: PodProcessManager) {
    this.#context = context;
    this.#manager = manager;
    this.#pods = pods;
  }

  async markLoadStart(): Promise<void> {
    const [mark] = await listFiles((script) =>
      this.#manager.run(`mkdir -p /mark\ncd /mark\ntouch now\n${script}`),
    );
    this.#loadStartMs = mark?.writtenMs;
    // A restart rewrites files such as a generated configuration, which would then look like data.
    this.#pods.beforeRestart(async (node) => {
      await getOrCreate(this.#firstSearches, node, () => this.#searchElsewhere(node));
    });
  }

  async locate(node: NodeId): Promise<DataLocation> {
    if (this.#loadStartMs === undefined) return {};
    await this.inspectDisk(node);
    const first = await this.#firstSearches.get(node);
    const file = first?.dataFile ?? (await this.#searchElsewhere(node, first?.paths)).dataFile;
    return {
      ...(!this.#users.has(node) && { isUnused: true }),
      ...(file !== undefined && { fileElsewhere: file }),
    };
  }

  /** Looks for data on the disk. This takes only milliseconds, so it may precede a destructive fault. */
  async inspectDisk(node: NodeId): Promise<void> {
    if (this.#loadStartMs === undefined || this.#users.has(node)) return;
    const run = (script: string) =>
      this.#manager.run(`mounted ${node}\ncd /mnt/${node}\n${script}`);
    const { dataDir = '' } = this.#pods.getPod(node);
    for (const file of await listFiles(run, dataDir))
      if (await this.#isData(file)) return void this.#users.add(node);
  }

  async #isData({ path, writtenMs, readHead }: WrittenFile): Promise<boolean> {
    return writtenMs > (this.#loadStartMs ?? Infinity) && mayHoldData(path, readHead);
  }

  async #searchElsewhere(node: NodeId, ignored?: ReadonlySet<string>): Promise<SearchResult> {
    const mounted = await this.#listOtherMounts(node);
    for (const file of mounted)
      if (!ignored?.has(file.path) && (await this.#isData(file))) return { dataFile: file.path };
    const { container } = this.#pods.getPod(node);
    const changes: readonly { readonly Path: string }[] | null = await container.changes();
    const paths = (changes ?? []).map(({ Path }) => Path);
    const directories = new Set(paths.map((path) => path.slice(0, path.lastIndexOf('/'))));
    for (const path of paths) {
      if (ignored?.has(path) || directories.has(path)) continue;
      const isData =
        (await mayHoldData(path, () => readContainerFileHead(container, path))) &&
        (await readWriteTime(container, path)) > (this.#loadStartMs ?? Infinity);
      if (isData) return { dataFile: path };
    }
    return { paths: new Set([...mounted.map(({ path }) => path), ...paths]) };
  }

  async #listOtherMounts(node: NodeId): Promise<readonly WrittenFile[]> {
    const { Mounts } = await this.#pods.getPod(node).container.inspect();
    const mounts = Mounts.flatMap(({ Type, Name, Source, Destination, RW }) =>
      RW && Name !== this.#context.volumeOf(node) && (Type === 'volume' || Type === 'bind')
        ? [{ Type, Source: Name ?? Source, Target: `/node${Destination}` }]
        : [],
    );
    if (mounts.length === 0) return [];
    return listFiles((script) =>
      runTool(this.#context, ['sh', '-c', `cd /node && ${script}`], mounts),
    );
  }
}

/** @param run - runs a script in the tools image, in the directory that the node sees as `directory` */
async function listFiles(
  run: (script: string) => Promise<string>,
  directory = '',
): Promise<readonly WrittenFile[]> {
  const listed = await run(LIST_FILES_SCRIPT);
  return Array.from(listed.matchAll(/^(\S+) (\S+) \S+ \.(\/.+)/gm), ([, day, time, path]) => ({
    path: `${directory}${path}`,
    // The tools image has no time zone other than UTC.
    writtenMs: Date.parse(`${day}T${time}Z`),
    async readHead() {
      const script = `head -c ${FILE_HEAD_BYTES} ${shellQuote(`.${path}`)} 2>/dev/null | base64`;
      return Buffer.from(await run(script), 'base64');
    },
  }));
}

async function readContainerFileHead(
  container: Dockerode.Container,
  path: string,
): Promise<Uint8Array> {
  const entries = extract();
  // Leaving the loop closes the response, so a large file is not transferred.
  pipeline(await container.getArchive({ path }), entries, () => {});
  let head = Buffer.alloc(0);
  for await (const entry of entries) {
    for await (const chunk of entry) {
      head = Buffer.concat([head, chunk as Buffer]);
      if (head.length >= FILE_HEAD_BYTES) break;
    }
    break;
  }
  return head.subarray(0, FILE_HEAD_BYTES);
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
