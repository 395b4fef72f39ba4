import type {
  Cluster,
  DamageControl,
  DamageObservation,
  ActiveDiskFault,
  FileControl,
  NodeFiles,
  ProcessControl,
  UnexpectedExit,
} from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { DataFileDamage, DamageKind } from '../contracts/target.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import {
  extendCluster,
  type FaultControlDependencies,
  PROBE_INTERVAL_NS,
  probeStatus,
} from './extend-cluster.ts';

/** Time limit for a restarted node to load its data and either respond or exit. */
const RESTART_TIMEOUT_NS = 15 * SECOND;
/** The fallback kind of damage, which is possible with any data. */
const FALLBACK_DAMAGE_KIND: DamageKind = 'bit-flip';
const DATA_DAMAGE_KINDS: readonly DamageKind[] = [FALLBACK_DAMAGE_KIND, 'missing-file', 'snapshot'];
/** Any bit would do; this one is in the middle of the byte. */
const BIT_FLIP_MASK = 0x10;

/** Adds the data corruption fault, if the target supports it and node files are accessible. */
export function withDataCorruption(
  cluster: Cluster,
  options: FaultControlDependencies<'damage'>,
): Cluster {
  const { files, processes } = cluster;
  if (options.target.damage === undefined || files === undefined || processes === undefined) {
    return cluster;
  }
  const damager = new DataDamageInjector({ cluster, files, processes, ...options });
  return extendCluster(cluster, {
    damage: damager,
    onUnexpectedExit: (listener) => damager.onUnexpectedExit(listener),
  });
}

/** Restores the original data of a damaged node. */
type UndoDamage = (stored: NodeFiles) => Promise<void>;

interface DamageWithActualKind {
  readonly done: DamageKind;
  readonly damage: DataFileDamage;
}

type DamageInjectorOptions = FaultControlDependencies<'damage'> & {
  readonly cluster: Cluster;
  readonly files: FileControl;
  readonly processes: ProcessControl;
};

class DataDamageInjector implements DamageControl {
  readonly #options: DamageInjectorOptions;
  readonly #damaged = new Map<NodeId, UndoDamage>();
  /** Nodes with damaged data. Their exits are expected and are not reported as crashes. */
  readonly #expectedToExit = new Set<NodeId>();
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];

  constructor(options: DamageInjectorOptions) {
    this.#options = options;
  }

  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    if (this.#listeners.length > 1) return;
    this.#options.cluster.onUnexpectedExit((exit) => {
      if (this.#expectedToExit.has(exit.node)) return;
      for (const one of this.#listeners) one(exit);
    });
  }

  async damage(nodes: readonly NodeId[], kind: string): Promise<ActiveDiskFault> {
    const wanted = defined(
      DATA_DAMAGE_KINDS.find((one) => one === kind),
      `unknown kind of damage: ${kind}`,
    );
    await using healing = new AsyncDisposableStack();
    healing.defer(() => this.#restoreNodeData(nodes));
    const observations = await awaitAllSettled(
      nodes.map((node) => this.#damageNodeData(node, wanted)),
    );
    const moved = healing.move();
    return { looks: observations, [Symbol.asyncDispose]: () => moved.disposeAsync() };
  }

  async healAll(): Promise<void> {
    await this.#restoreNodeData([...this.#damaged.keys()]);
  }

  async #damageNodeData(node: NodeId, wanted: DamageKind): Promise<DamageObservation> {
    const { processes } = this.#options;
    await processes.kill(node);
    // A restart may create another log file, so it is worth a retry. A snapshot takes longer.
    const mayComeSoon = wanted === 'missing-file';
    const kinds = [wanted, FALLBACK_DAMAGE_KIND];
    let found = await this.#tryDamage(node, mayComeSoon ? [wanted] : kinds);
    if (found === undefined && mayComeSoon) {
      await processes.start(node);
      await this.#waitForResponseOrExit(node);
      await processes.kill(node);
      found = await this.#tryDamage(node, kinds);
    }
    await processes.start(node);
    const response = await this.#waitForResponseOrExit(node);
    // An unresponsive node could still do anything with the damaged data.
    if (response === 'silent') await processes.kill(node);
    const { done = null, damage } = found ?? {};
    const file =
      damage === undefined ? null : 'at' in damage ? `${damage.path}@${damage.at}` : damage.path;
    return { type: 'damage', node, wanted, done, file, answer: response };
  }

  /** Applies the first kind of damage that is possible with the node's current data. */
  async #tryDamage(
    node: NodeId,
    kinds: readonly DamageKind[],
  ): Promise<DamageWithActualKind | undefined> {
    const { files, target } = this.#options;
    await using stored = await files.open(node);
    for (const done of kinds) {
      const damage = await target.damage?.(done, stored);
      if (damage === undefined) continue;
      this.#damaged.set(node, await applyDamage(stored, damage));
      this.#expectedToExit.add(node);
      return { done, damage };
    }
    return undefined;
  }

  async #waitForResponseOrExit(node: NodeId): Promise<DamageObservation['answer']> {
    const { clock, cluster, processes, target, signal } = this.#options;
    const deadlineNs = clock.now() + RESTART_TIMEOUT_NS;
    while (clock.now() < deadlineNs && !signal.aborted) {
      if (processes.pid(node) === undefined) return 'refused';
      if ((await probeStatus(target, cluster.url(node))) !== undefined) return 'served';
      await clock.sleep(PROBE_INTERVAL_NS, signal);
    }
    return 'silent';
  }

  /** Restores the data of stopped nodes. A running node has repaired or overwritten the damage. */
  async #restoreNodeData(nodes: readonly NodeId[]): Promise<void> {
    const { processes } = this.#options;
    await awaitAllSettled(
      nodes.map(async (node) => {
        const undo = this.#damaged.get(node);
        if (processes.pid(node) === undefined) {
          if (undo !== undefined) {
            await using stored = await this.#options.files.open(node);
            await undo(stored);
          }
          // From now on, an exit of the node counts as a crash.
          this.#expectedToExit.delete(node);
          await processes.start(node);
        }
        this.#damaged.delete(node);
        this.#expectedToExit.delete(node);
      }),
    );
  }
}

async function applyDamage(stored: NodeFiles, damage: DataFileDamage): Promise<UndoDamage> {
  const { path } = damage;
  if (!('at' in damage)) {
    await stored.moveAside(path);
    return (later) => later.restore(path);
  }
  const { at } = damage;
  const before = await stored.read(path, at, 1);
  const byte = defined(before[0], `${path} has no byte at offset ${at}`);
  await stored.write(path, at, Uint8Array.of(byte ^ BIT_FLIP_MASK));
  return (later) => later.write(path, at, before);
}
