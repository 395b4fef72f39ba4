import path from 'node:path';
import type { HttpRequest } from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { makeEtcdTarget } from '../../../targets/etcd/index.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';
import { DevCluster, type DevClusterOptions } from '../../nodes.ts';

/** A stale read, which etcd calls serializable, is served by the node that receives it. */
export const BENCH_OPERATION_KINDS = ['write', 'linearizable read', 'stale read'] as const;
export type Operation = (typeof BENCH_OPERATION_KINDS)[number];

/** A running store under measurement. */
export interface BenchmarkedStore {
  readonly name: string;
  readonly pids: readonly number[];
  /** Looks up the current leader, which receives the load. */
  leaderUrl(): Promise<string>;
  /** Returns one request for each key. */
  requestsFor(operation: Operation): readonly HttpRequest[];
  /** Returns the fsync count of the leader's log, or undefined if the system stores nothing. */
  readFsyncCount(): Promise<number | undefined>;
}

export interface BenchmarkedCluster extends BenchmarkedStore, AsyncDisposable {
  readonly nodes: DevCluster;
}

/** All systems use the same keys and value. */
const BENCH_KEYS = Array.from({ length: 32 }, (_, i) => `bench-${100 + i}`);
const BENCH_WRITE_VALUE = 'v'.repeat(62);
/** The settings are explicit, so that a comparison does not change with the defaults. */
const RAFT_SETTINGS = {
  'raft.fsync': 'always',
  'raft.heartbeatInterval': '100ms',
  'raft.electionTimeout': '1000..2000ms',
};
const ETCD_SETTINGS = { 'etcd.heartbeatInterval': '100ms', 'etcd.electionTimeout': '1000ms' };

export interface RaftSystemOptions extends Pick<DevClusterOptions, 'directory' | 'settings'> {
  /** The checkout whose nodes are started. The default is this one. */
  readonly root?: string;
  /** Flags for Node, such as `--cpu-prof`. */
  readonly execArgv?: readonly string[] | undefined;
}

export function startRaftSystem(options: RaftSystemOptions): Promise<BenchmarkedCluster> {
  const { root, directory, settings, execArgv = [] } = options;
  const raft = makeRaftTarget(root && path.join(root, 'src/raft/node/main.ts'));
  const launch: typeof raft.launch = (request) => {
    const spec = raft.launch(request);
    return { ...spec, args: [...execArgv, ...spec.args] };
  };
  return startBenchmarkedCluster(root === undefined ? 'gong' : 'other gong', 'stale', {
    target: { ...raft, launch },
    directory,
    settings: { ...RAFT_SETTINGS, ...settings },
  });
}

export function startEtcdSystem(directory: string, count = 3): Promise<BenchmarkedCluster> {
  const options = { target: makeEtcdTarget(), directory, count, settings: ETCD_SETTINGS };
  return startBenchmarkedCluster('etcd', 'serializable', options);
}

async function startBenchmarkedCluster(
  name: string,
  staleReadMode: string,
  options: DevClusterOptions,
): Promise<BenchmarkedCluster> {
  const nodes = await DevCluster.start(options);
  const { target, cluster } = nodes;
  return {
    name,
    nodes,
    get pids() {
      return nodes.pids;
    },
    leaderUrl: () => nodes.leaderUrl(),
    requestsFor(operation) {
      const readMode = operation === 'stale read' ? staleReadMode : 'linearizable';
      const call =
        operation === 'write'
          ? { f: 'write', value: BENCH_WRITE_VALUE }
          : { f: 'read', value: null };
      return BENCH_KEYS.map((key) => {
        const request = target.requests?.buildRequest(
          { ...call, key },
          { readMode, model: 'register' },
        );
        return defined(request, `${name} has no prepared requests`);
      });
    },
    readFsyncCount: async () => target.readLogSyncCount?.(await nodes.leaderUrl(), 2 * SECOND),
    async [Symbol.asyncDispose]() {
      await using _nodes = nodes;
      // A node writes its CPU profile only when it exits normally.
      await Promise.all(
        cluster.nodes.map(async (node) => cluster.processes.stop?.(node, 2 * SECOND)),
      );
    },
  };
}
