import type { Capability, Cluster, ProcessControl } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import type { PlannedFaultWithNemesis } from './injection.ts';

/** Faults that stop, restart or reconfigure nodes by their own means. */
const NODE_CONTROLLING_CAPABILITIES: ReadonlySet<Capability> = new Set<Capability>([
  'restarts',
  'damage',
  'disks',
  'storage',
  'resources',
]);
const ADMIN_CAPABILITIES: ReadonlySet<Capability> = new Set<Capability>([
  'membership',
  'leadership',
]);

type Fault = Pick<PlannedFaultWithNemesis, 'nemesis' | 'effects'>;

/** Why two faults cannot overlap. */
export type FaultConflict =
  | 'needs-health'
  | 'erases-state'
  | 'same-control'
  | 'stops-nodes'
  | 'ends-load';

/** Returns whether a fault may kill and pause nodes through `SharedProcessControl`. */
export function controlsProcesses(requires: Capability): boolean {
  return requires === 'processes' || requires === 'hooks' || requires === 'wipe';
}

/** Returns whether a fault must hold the `NodeControlLock` from its start to its heal. */
export function controlsNodes({ nemesis }: Fault): boolean {
  return NODE_CONTROLLING_CAPABILITIES.has(nemesis.requires);
}

export function mayStopNodes({ effects }: Pick<Fault, 'effects'>): boolean {
  return effects.includes('may-restart-node') || effects.includes('may-pause-node');
}

/** Returns whether a fault could remove a copy of the data that a wiped node still needs. */
export function needsRestoredNodes({ effects }: Fault): boolean {
  return effects.includes('may-erase-state') || effects.includes('changes-members');
}

/**
 * Returns why two faults must not be active together, given their effects and capabilities. Link
 * faults compose, and `SharedProcessControl` lets kills and pauses compose.
 *
 * @param endsLoad - whether one of the faults may last until all other faults have had their turn.
 *   It would then block for ever a fault that waits for the `NodeControlLock` or for a restoration,
 *   so every such wait is a conflict
 */
export function findConflict(
  first: Fault,
  second: Fault,
  endsLoad: boolean = false,
): FaultConflict | undefined {
  const holds = (test: (one: Fault, other: Fault) => boolean): boolean =>
    test(first, second) || test(second, first);
  const usesProcesses = (one: Fault): boolean =>
    one.nemesis.requires === 'hooks' ? mayStopNodes(one) : controlsProcesses(one.nemesis.requires);
  const isWipe = ({ effects }: Fault): boolean => effects.includes('deletes-data');
  const isAdmin = ({ nemesis, effects }: Fault): boolean =>
    ADMIN_CAPABILITIES.has(nemesis.requires) || effects.includes('changes-members');
  const { requires } = first.nemesis;
  if (holds(({ effects }) => effects.includes('needs-healthy-cluster'))) return 'needs-health';
  if (holds((one, other) => isWipe(one) && needsRestoredNodes(other))) return 'erases-state';
  if (requires === second.nemesis.requires && (requires === 'hooks' || requires === 'clocks'))
    return 'same-control';
  if (isAdmin(first) && isAdmin(second)) return 'same-control';
  if (holds((one, other) => controlsNodes(one) && (controlsNodes(other) || usesProcesses(other))))
    return 'stops-nodes';
  const mayBlock = (one: Fault, other: Fault): boolean =>
    isWipe(one) || (controlsNodes(one) && other.nemesis.requires === 'hooks');
  return endsLoad && holds(mayBlock) ? 'ends-load' : undefined;
}

/**
 * Lets overlapping faults kill and pause the same node and heal in any order. A node stays down
 * until its last kill heals, and stays paused until its last pause heals.
 */
export class SharedProcessControl {
  readonly #cluster: Cluster;
  readonly #queue = new KeyedSerialQueue();
  /** The faults that hold each node down or paused. */
  readonly #kills = new Map<NodeId, Set<number>>();
  readonly #pauses = new Map<NodeId, Set<number>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  isKilled(node: NodeId): boolean {
    return holdersOf(this.#kills, node).size > 0;
  }

  isPaused(node: NodeId): boolean {
    return holdersOf(this.#pauses, node).size > 0;
  }

  /** Returns the cluster through which one kill or pause acts. The caller must not dispose it. */
  clusterFor(fault: number): Cluster {
    const cluster = this.#cluster;
    const { processes } = cluster;
    if (processes === undefined) return cluster;
    return {
      ...cluster,
      processes: this.#controlFor(fault, processes),
      url: (node) => cluster.url(node),
      onUnexpectedExit: (listener) => cluster.onUnexpectedExit(listener),
      [Symbol.asyncDispose]: async () => {},
    };
  }

  #controlFor(fault: number, processes: ProcessControl): ProcessControl {
    const isRunning = (node: NodeId): boolean => processes.pid(node) !== undefined;
    return {
      pid: (node) => processes.pid(node),
      kill: (node) => {
        holdersOf(this.#kills, node).add(fault);
        return this.#queue.run(node, async () => {
          if (isRunning(node)) await processes.kill(node);
        });
      },
      start: (node) => {
        holdersOf(this.#kills, node).delete(fault);
        return this.#queue.run(node, async () => {
          if (this.isKilled(node) || isRunning(node)) return;
          await processes.start(node);
          if (this.isPaused(node)) await processes.pause(node);
        });
      },
      pause: (node) => {
        const wasPaused = this.isPaused(node);
        holdersOf(this.#pauses, node).add(fault);
        return this.#queue.run(node, async () => {
          if (!wasPaused && isRunning(node)) await processes.pause(node);
        });
      },
      resume: (node) => {
        holdersOf(this.#pauses, node).delete(fault);
        return this.#queue.run(node, async () => {
          if (!this.isPaused(node)) await processes.resume(node);
        });
      },
    };
  }
}

function holdersOf(holders: Map<NodeId, Set<number>>, node: NodeId): Set<number> {
  const known = holders.get(node) ?? new Set();
  holders.set(node, known);
  return known;
}
