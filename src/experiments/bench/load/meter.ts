import { availableParallelism } from 'node:os';
import {
  type LoadMeasurement,
  findBottleneck,
  type ResourceUse,
} from '../../../analysis/statistics/load-measurement.ts';
import { ProcessTree } from '../../../lib/processes/tree.ts';
import {
  cpuSecondsOfMachine,
  type ProcessUsage,
  readRunnableSeconds,
  readUsage,
} from '../../../lib/processes/usage.ts';

interface ResourceSnapshot {
  readonly atMs: number;
  readonly nodes: ReadonlyMap<string, ProcessUsage>;
  /** The combined use of this process and its descendants other than the nodes: workers and drivers. */
  readonly generator: ProcessUsage;
  readonly runnableSeconds: ReadonlyMap<string, number>;
  readonly machineSeconds: number | undefined;
}

/** Measures the resource use of the nodes, the load generator and the machine over an interval. */
export class ResourceMeter {
  readonly #trees: ReadonlyMap<string, ProcessTree>;
  readonly #ownTree = new ProcessTree(process.pid);
  #first: ResourceSnapshot | undefined;
  #last: ResourceSnapshot | undefined;

  /** Takes the process group of each local node. */
  constructor(groups: ReadonlyMap<string, number>) {
    this.#trees = new Map(Array.from(groups, ([node, group]) => [node, new ProcessTree(group)]));
  }

  beginInterval(): void {
    this.#first = this.#takeSnapshot();
  }

  endInterval(): void {
    this.#last = this.#takeSnapshot();
  }

  summarizeUsage(): Pick<LoadMeasurement, 'nodes' | 'generator' | 'othersCores' | 'limit'> {
    const last = this.#last ?? this.#takeSnapshot();
    const first = this.#first ?? last;
    const seconds = Math.max(0.001, (last.atMs - first.atMs) / 1000);
    const nodes = Object.fromEntries(
      Array.from(last.nodes, ([node, use]) => [
        node,
        resourceUseBetween(first.nodes.get(node), use, seconds),
      ]),
    );
    const generator = resourceUseBetween(first.generator, last.generator, seconds);
    const machineCores =
      last.machineSeconds === undefined || first.machineSeconds === undefined
        ? undefined
        : (last.machineSeconds - first.machineSeconds) / seconds;
    const cores = availableParallelism();
    const own = Object.values(nodes).reduce((sum, used) => sum + used.cores, generator.cores);
    const runnableShare =
      findLargestIncrease(first.runnableSeconds, last.runnableSeconds) / seconds;
    return {
      nodes,
      generator,
      othersCores: machineCores === undefined ? null : Math.max(0, machineCores - own),
      limit: findBottleneck({ nodes, generator, runnableShare, machineCores, cores }),
    };
  }

  #takeSnapshot(): ResourceSnapshot {
    const members = Array.from(this.#trees, ([node, tree]) => [node, tree.members()] as const);
    const uses = members.map(([node, pids]) => [node, readUsage(pids)] as const);
    const nodePids = new Set(members.flatMap(([, pids]) => pids));
    const generators = this.#ownTree.members().filter((pid) => !nodePids.has(pid));
    return {
      atMs: performance.now(),
      nodes: new Map(uses.flatMap(([node, use]) => (use === undefined ? [] : [[node, use]]))),
      generator: readUsage(generators) ?? readOwnProcessUsage(),
      runnableSeconds: readRunnableSeconds(generators),
      machineSeconds: readMachineCpuSeconds(),
    };
  }
}

/** The fallback without `/proc`, which has no per-thread figures. */
function readOwnProcessUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage();
  const memoryBytes = process.memoryUsage.rss();
  return { cpuSeconds: (user + system) / 1e6, threadSeconds: new Map(), memoryBytes };
}

function resourceUseBetween(
  before: ProcessUsage | undefined,
  after: ProcessUsage,
  seconds: number,
): ResourceUse {
  const busiest = findLargestIncrease(before?.threadSeconds, after.threadSeconds);
  return {
    // The difference can be negative, because an orphan that exits takes its CPU time with it.
    cores: Math.max(0, after.cpuSeconds - (before?.cpuSeconds ?? 0)) / seconds,
    busiestThread: busiest / seconds,
    memoryBytes: after.memoryBytes,
  };
}

function findLargestIncrease(
  before: ReadonlyMap<string, number> | undefined,
  after: ReadonlyMap<string, number>,
): number {
  let largest = 0;
  for (const [thread, used] of after)
    largest = Math.max(largest, used - (before?.get(thread) ?? 0));
  return largest;
}

/** Returns undefined without `/proc`. */
function readMachineCpuSeconds(): number | undefined {
  try {
    return cpuSecondsOfMachine();
  } catch {
    return undefined;
  }
}
