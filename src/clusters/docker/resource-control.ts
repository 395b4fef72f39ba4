import type Dockerode from 'dockerode';
import type {
  ObservationFaultPhase,
  ResourceControl,
  ActiveObservedFault,
  ResourceObservation,
} from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import type { PodFaultPlugin } from './pod-feature.ts';
import type { PodProcessManager } from './pods.ts';
import { ProbedFaultRunner } from './observed-faults.ts';

const CPU_PERIOD_US = 100_000;
/** The smallest memory limit that Docker accepts. */
const MEMORY_BYTES_MIN = 6 * 2 ** 20;
/** A node may grow between the measurement and the new limit, so retry with a higher limit. */
const MEMORY_LIMIT_TRIES_MAX = 10;
const MEMORY_RETRY_STEP_BYTES = 2 ** 20;
/** The limit is not lowered for a gain smaller than this. */
const LIMIT_REDUCTION_BYTES_MIN = 2 ** 17;

/** CPU and memory faults, implemented as limits on the nodes' containers. */
export const RESOURCE_FAULTS_FEATURE: PodFaultPlugin = {
  capabilities: ['resources'],
  async open({ engine }) {
    // Docker cannot remove a memory limit, so the host's total memory stands for "unlimited".
    const { MemTotal } = (await engine.docker.info()) as { readonly MemTotal: number };
    return {
      createControls: async (pods) => ({ resources: new PodResourceLimiter(pods, MemTotal) }),
    };
  },
};

/** The resources that an active fault leaves to a node. */
interface CpuAndMemoryLimits {
  readonly cores?: number;
  readonly memoryBytes?: number;
}

class PodResourceLimiter implements ResourceControl {
  readonly #pods: PodProcessManager;
  readonly #memoryTotalBytes: number;
  readonly #faults: ProbedFaultRunner;
  /** The per-node limits of each active fault. */
  readonly #limits = new Set<Map<NodeId, CpuAndMemoryLimits>>();

  constructor(pods: PodProcessManager, memoryTotalBytes: number) {
    this.#pods = pods;
    this.#memoryTotalBytes = memoryTotalBytes;
    this.#faults = new ProbedFaultRunner(pods);
  }

  limitCpu(nodes: readonly NodeId[], cores: number): Promise<ActiveObservedFault> {
    const limits = new Map(nodes.map((node) => [node, { cores }]));
    const setAll = async (): Promise<void> => {
      await awaitAllSettled(nodes.map((node) => this.#applyCpuLimit(node)));
    };
    return this.#faults.injectAndProbe({
      nodes,
      probe: (node, moment) => this.#observeResources(node, moment, false),
      act: () => {
        this.#limits.add(limits);
        return setAll();
      },
      heal: () => {
        this.#limits.delete(limits);
        return setAll();
      },
    });
  }

  limitMemory(nodes: readonly NodeId[], spareBytes: number): Promise<ActiveObservedFault> {
    const limits = new Map<NodeId, CpuAndMemoryLimits>();
    const killed = new Set<NodeId>();
    const allowances = new DisposableStack();
    return this.#faults.injectAndProbe({
      nodes,
      probe: async (node, moment) => {
        if (moment === 'in-force') await this.#tightenMemoryLimit(node, spareBytes, limits);
        return this.#observeResources(node, moment, killed.has(node));
      },
      act: async () => {
        for (const node of nodes) {
          // The OOM killer sends SIGKILL. Any other exit has a different cause.
          const isCausedByFault = ({ signal }: { readonly signal: string | null }): boolean => {
            if (signal === 'SIGKILL') killed.add(node);
            return signal === 'SIGKILL';
          };
          allowances.use(this.#pods.allowExits(node, isCausedByFault));
        }
        this.#limits.add(limits);
        await awaitAllSettled(
          nodes.map((node) => this.#limitMemoryNearUsage(node, spareBytes, limits)),
        );
      },
      heal: async () => {
        this.#limits.delete(limits);
        await awaitAllSettled(
          nodes.map(async (node) => {
            await this.#applyMemoryLimit(node, this.#strictestLimit(node, 'memoryBytes'));
            await this.#restartIfKilled(node, killed);
          }),
        );
        allowances.dispose();
      },
    });
  }

  healAll(): Promise<void> {
    return this.#faults.healAll();
  }

  async #applyCpuLimit(node: NodeId): Promise<void> {
    const cores = this.#strictestLimit(node, 'cores');
    const CpuQuota = cores === undefined ? -1 : Math.round(cores * CPU_PERIOD_US);
    await this.#pods.getPod(node).container.update({ CpuPeriod: CPU_PERIOD_US, CpuQuota });
  }

  async #applyMemoryLimit(node: NodeId, bytes: number = this.#memoryTotalBytes): Promise<void> {
    // `MemorySwap` is memory plus swap, so an equal value disables swap.
    await this.#pods.getPod(node).container.update({ Memory: bytes, MemorySwap: bytes });
  }

  #strictestLimit(node: NodeId, what: keyof CpuAndMemoryLimits): number | undefined {
    const all = [...this.#limits].flatMap((limits) => limits.get(node)?.[what] ?? []);
    return all.length === 0 ? undefined : Math.min(...all);
  }

  /** Lowers the limit again after the node has freed memory, for example by garbage collection. */
  async #tightenMemoryLimit(
    node: NodeId,
    spareBytes: number,
    limits: Map<NodeId, CpuAndMemoryLimits>,
  ): Promise<void> {
    const { leftBytes } = await this.#readResourceUsage(node);
    if (leftBytes === null || leftBytes <= spareBytes + LIMIT_REDUCTION_BYTES_MIN) return;
    await this.#limitMemoryNearUsage(node, spareBytes, limits);
  }

  async #limitMemoryNearUsage(
    node: NodeId,
    spareBytes: number,
    limits: Map<NodeId, CpuAndMemoryLimits>,
  ): Promise<void> {
    for (let tries = 1; ; tries++) {
      const { neededBytes } = await this.#readResourceUsage(node);
      const wantedBytes = neededBytes + spareBytes + (tries - 1) * MEMORY_RETRY_STEP_BYTES;
      limits.set(node, { memoryBytes: Math.max(MEMORY_BYTES_MIN, wantedBytes) });
      try {
        await this.#applyMemoryLimit(node, this.#strictestLimit(node, 'memoryBytes'));
        return;
      } catch (error) {
        // The kernel could not reclaim enough memory for this limit.
        if (tries === MEMORY_LIMIT_TRIES_MAX) throw error;
      }
    }
  }

  /** Restarts a node that the OOM killer ended, but not one that another fault stopped. */
  async #restartIfKilled(node: NodeId, killed: Set<NodeId>): Promise<void> {
    const { processes } = this.#pods;
    const { State } = await this.#pods.getPod(node).container.inspect();
    if (State.Running || (processes.pid(node) === undefined && !killed.has(node))) return;
    killed.add(node);
    // The engine may know of the exit before this process is notified.
    await processes.kill(node);
    await processes.start(node);
  }

  async #observeResources(
    node: NodeId,
    moment: ObservationFaultPhase,
    isKilled: boolean,
  ): Promise<ResourceObservation> {
    const { throttledNs, leftBytes } = await this.#readResourceUsage(node);
    return { type: 'shortage', node, moment, throttledNs, memoryLeftBytes: leftBytes, isKilled };
  }

  async #readResourceUsage(node: NodeId) {
    const stats = await this.#pods
      .getPod(node)
      .container.stats({ stream: false, 'one-shot': true });
    // A stopped container has no statistics. Field names differ between cgroup v1 and v2.
    const memory: Partial<Dockerode.MemoryStats> = stats.memory_stats;
    const cpu: Partial<Dockerode.CPUStats> = stats.cpu_stats;
    const { usage = 0, limit = this.#memoryTotalBytes } = memory;
    const counters: Readonly<Record<string, number>> = { ...memory.stats };
    const fileBytes =
      (counters['total_active_file'] ?? counters['active_file'] ?? 0) +
      (counters['total_inactive_file'] ?? counters['inactive_file'] ?? 0);
    return {
      throttledNs: cpu.throttling_data?.throttled_time ?? 0,
      neededBytes: usage - fileBytes,
      leftBytes: limit >= this.#memoryTotalBytes || usage === 0 ? null : limit - usage,
    };
  }
}
