import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import { isDependencyPresent } from '../../testing/needs.ts';
import { type BenchmarkedCluster, startEtcdSystem, startRaftSystem } from './system.ts';

export const RESULTS_DIR: string = path.resolve(import.meta.dirname, '../../../../results');

/** The clusters of one benchmark, on one disk. Disposal removes their data. */
export interface BenchmarkClusters extends AsyncDisposable {
  readonly gong: BenchmarkedCluster;
  /** Undefined if etcd is not installed. */
  readonly etcd: BenchmarkedCluster | undefined;
  /** The nodes of the checkout given by `--against`. */
  readonly other: BenchmarkedCluster | undefined;
  readonly directory: string;
}

export function etcdVersion(): string | undefined {
  const { stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
  return /etcd Version: (\S+)/.exec(stdout)?.[1];
}

/** Creates a directory in `results/`, which is removed on disposal or when the process exits. */
export function createDataDirectory(prefix: string): { readonly path: string } & Disposable {
  mkdirSync(RESULTS_DIR, { recursive: true });
  const directory = mkdtempSync(path.join(RESULTS_DIR, prefix));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  process.on('exit', remove);
  return { path: directory, [Symbol.dispose]: remove };
}

/** Exits on Ctrl-C. The supervisor of each cluster then stops its nodes. */
export function exitOnSignals(): void {
  process.on('SIGINT', () => process.exit(130));
  process.on('SIGTERM', () => process.exit(143));
}

/** Starts the clusters, and throws if etcd is missing although `GONG_REQUIRE` names it. */
export async function startBenchClusters(options: {
  /** Another checkout of Gong. */
  readonly against?: string | undefined;
  readonly execArgv?: readonly string[];
  readonly log: (line: string) => void;
}): Promise<BenchmarkClusters> {
  const { against, execArgv, log } = options;
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(createDataDirectory('bench-raft-')).path;
  const gong = stack.use(await startRaftSystem({ directory: `${directory}/gong`, execArgv }));
  const etcd = (await isDependencyPresent('etcd', log))
    ? stack.use(await startEtcdSystem(`${directory}/etcd`))
    : undefined;
  const other =
    against === undefined
      ? undefined
      : stack.use(await startRaftSystem({ root: against, directory: `${directory}/other` }));
  const owned = stack.move();
  return { gong, etcd, other, directory, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
