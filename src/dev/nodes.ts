import path from 'node:path';
import { launchLocalCluster } from '../clusters/local/launch.ts';
import type { LocalCluster } from '../clusters/local/local-cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { LaunchableTarget, Target } from '../contracts/target.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { waitUntil } from './acceptance/processes.ts';

export interface DevClusterOptions {
  readonly target: Target & LaunchableTarget;
  /** The directory for data and logs. Nodes continue from the data that it already has. */
  readonly directory: string;
  /** The number of nodes. The default is 3. */
  readonly count?: number;
  readonly settings?: Readonly<Record<string, string>>;
}

/** A local cluster without link proxies, for benchmarks and acceptance scenarios. */
export class DevCluster implements AsyncDisposable {
  readonly target: Target;
  readonly cluster: LocalCluster;
  readonly #dataDir: string;

  private constructor(target: Target, cluster: LocalCluster, dataDir: string) {
    this.target = target;
    this.cluster = cluster;
    this.#dataDir = dataDir;
  }

  /** Starts the nodes, and waits for a leader. */
  static async start(options: DevClusterOptions): Promise<DevCluster> {
    const { target, directory, count = 3, settings = {} } = options;
    const dataDir = path.join(directory, 'data');
    await using stack = new AsyncDisposableStack();
    const cluster = await launchLocalCluster({
      target,
      nodes: count,
      dataDir,
      logDir: path.join(directory, 'logs'),
      settings,
      hasDirectLinks: true,
      clusterId: 'dev',
      removeOnExit: [directory],
    });
    const nodes = stack.use(new DevCluster(target, cluster, dataDir));
    await nodes.waitForLeader();
    stack.move();
    return nodes;
  }

  /** The process ids of the running nodes. */
  get pids(): readonly number[] {
    return this.cluster.nodes.flatMap((node) => this.cluster.processes.pid(node) ?? []);
  }

  dataDirOf(node: NodeId): string {
    return path.join(this.#dataDir, node);
  }

  /** Waits until all running nodes follow one leader, and returns that leader. */
  async waitForLeader(): Promise<NodeId> {
    const { cluster, target } = this;
    let leader: NodeId | undefined;
    await waitUntil('a leader that all nodes know', 120_000, async () => {
      const running = cluster.nodes.filter((node) => cluster.processes.pid(node) !== undefined);
      const probes = await Promise.all(
        running.map((one) => target.probe(cluster.url(one), SECOND)),
      );
      const statuses = probes.map((probe) => (probe && 'failure' in probe ? undefined : probe));
      const index = statuses.findIndex((status) => status?.role === 'leader');
      leader = running[index];
      return index >= 0 && statuses.every((status) => status?.leader === statuses[index]?.id);
    });
    return defined(leader, 'a leader was found');
  }

  async leaderUrl(): Promise<string> {
    return this.cluster.url(await this.waitForLeader());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}
