import type {
  Cluster,
  DamageControl,
  DamageObservation,
  DamageRequest,
  DamageState,
  ActiveDiskFault,
  FileControl,
  NodeFiles,
  ProcessControl,
  UnexpectedExit,
} from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { DataFileDamage, DamageKind, Target } from '../contracts/target.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { usageError } from '../lib/failure-message.ts';
import { makeRandom } from '../lib/prng.ts';
import { chooseDamageByPattern, measureData } from './damage-by-pattern.ts';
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
const DATA_DAMAGE_KINDS: readonly DamageKind[] = [
  FALLBACK_DAMAGE_KIND,
  'truncate',
  'missing-file',
  'snapshot',
];
/** Any bit would do; this one is in the middle of the byte. */
const BIT_FLIP_MASK = 0x10;

type DamageDependencies = FaultControlDependencies<'damage' | 'dataFiles'>;

export function canDamage({ damage, dataFiles }: Pick<Target, 'damage' | 'dataFiles'>): boolean {
  return (damage ?? dataFiles) !== undefined;
}

/** Adds the data corruption fault, if the target supports it and node files are accessible. */
export function withDataCorruption(cluster: Cluster, options: DamageDependencies): Cluster {
  const { files, processes } = cluster;
  if (!canDamage(options.target) || files === undefined || processes === undefined) return cluster;
  const damager = new DataDamageInjector({ cluster, files, processes, ...options });
  return extendCluster(cluster, {
    damage: damager,
    onUnexpectedExit: (listener) => damager.onUnexpectedExit(listener),
  });
}

/** Restores the original data of a damaged node, or returns false if the node has written other data in its place. */
type UndoDamage = (stored: NodeFiles) => Promise<boolean>;

interface DamageWithActualKind {
  readonly done: DamageKind;
  readonly damage: DataFileDamage;
}

type DamageInjectorOptions = DamageDependencies & {
  readonly cluster: Cluster;
  readonly files: FileControl;
  readonly processes: ProcessControl;
};

class DataDamageInjector implements DamageControl {
  readonly #options: DamageInjectorOptions;
  /** The nodes under an active fault. Their exits are expected, and are not reported. */
  readonly #damaged = new Map<NodeId, UndoDamage>();
  /** The nodes that were damaged by pattern, which a store may notice at any later time. */
  readonly #states = new Map<NodeId, DamageState>();
  /** The nodes with damage that a heal has not undone. */
  readonly #lingering = new Set<NodeId>();
  /** A pattern may also match files that are no data, such as a diagnostic log. */
  readonly #readWatches = new Map<NodeId, (() => Promise<boolean>) | undefined>();
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];

  constructor(options: DamageInjectorOptions) {
    this.#options = options;
  }

  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    if (this.#listeners.length > 1) return;
    this.#options.cluster.onUnexpectedExit((exit) => {
      if (this.#damaged.has(exit.node)) return;
      const isExplained = this.stateOf(exit.node) !== 'intact';
      if (isExplained) this.#states.set(exit.node, 'failed');
      const reported = isExplained ? { ...exit, explainedBy: 'the damage in its files' } : exit;
      for (const one of this.#listeners) one(reported);
    });
  }

  stateOf(node: NodeId): DamageState {
    return this.#states.get(node) ?? 'intact';
  }

  async damage(
    nodes: readonly NodeId[],
    kind: string,
    request: DamageRequest = {},
  ): Promise<ActiveDiskFault> {
    const wanted = defined(
      DATA_DAMAGE_KINDS.find((one) => one === kind),
      `unknown kind of damage: ${kind}`,
    );
    if (this.#selectPatterns(wanted, request) !== undefined) this.#requireMinority(nodes);
    await using healing = new AsyncDisposableStack();
    const looks: DamageObservation[] = [];
    healing.defer(async () => {
      await this.#restoreNodeData(nodes);
      for (const [i, one] of looks.entries()) {
        if (one.mayLinger === true && this.stateOf(one.node) === 'intact')
          looks[i] = { ...one, intactNs: this.#options.clock.now() };
      }
    });
    const observations = await awaitAllSettled(
      nodes.map((node) => this.#damageNodeData(node, wanted, request)),
    );
    looks.push(...observations);
    healing.defer(async () => {
      for (const [i, one] of looks.entries()) {
        const isUnread = await this.#readWatches.get(one.node)?.();
        this.#readWatches.delete(one.node);
        if (isUnread === true && one.answer === 'served') looks[i] = { ...one, isUnread };
      }
    });
    const moved = healing.move();
    return { looks, [Symbol.asyncDispose]: () => moved.disposeAsync() };
  }

  async healAll(): Promise<void> {
    await this.#restoreNodeData([...this.#damaged.keys()]);
  }

  /** Returns undefined if the target chooses the damage. */
  #selectPatterns(kind: DamageKind, { pattern }: DamageRequest): readonly string[] | undefined {
    const { damage, dataFiles = [] } = this.#options.target;
    if (pattern !== undefined) return [pattern];
    return damage === undefined || kind === 'truncate' ? dataFiles : undefined;
  }

  /** Only a schedule can name other victims than the fixed minority. */
  #requireMinority(nodes: readonly NodeId[]): void {
    const { nodes: all, spares = [] } = this.#options.cluster;
    const damaged = new Set([...this.#states.keys(), ...nodes]);
    if (2 * damaged.size < all.length - spares.length) return;
    throw usageError({
      code: 'GONG-E952',
      what: 'the schedule damages the files of too many nodes',
      why: 'damage can outlast its fault, and no store recovers the data that a majority has lost',
      fix: 'name the same minority of nodes in all damage faults',
    });
  }

  async #damageNodeData(
    node: NodeId,
    wanted: DamageKind,
    request: DamageRequest,
  ): Promise<DamageObservation> {
    const { processes } = this.#options;
    await processes.kill(node);
    // A restart may create another log file, so it is worth a retry. A snapshot takes longer.
    const mayComeSoon = wanted === 'missing-file';
    const kinds = [wanted, FALLBACK_DAMAGE_KIND];
    let found = await this.#tryDamage(node, mayComeSoon ? [wanted] : kinds, request);
    if (found === undefined && mayComeSoon) {
      await processes.start(node);
      await this.#waitForResponseOrExit(node);
      await processes.kill(node);
      found = await this.#tryDamage(node, kinds, request);
    }
    await processes.start(node);
    const response = await this.#waitForResponseOrExit(node);
    // An unresponsive node could still do anything with the damaged data.
    if (response === 'silent') await processes.kill(node);
    const { done = null, damage } = found ?? {};
    const file = damage === undefined ? null : locateDamage(damage);
    const mayLinger = this.stateOf(node) !== 'intact';
    return {
      type: 'damage',
      node,
      wanted,
      done,
      file,
      answer: response,
      ...(mayLinger && { mayLinger }),
    };
  }

  /** Applies the first kind of damage that is possible with the node's current data. */
  async #tryDamage(
    node: NodeId,
    kinds: readonly DamageKind[],
    request: DamageRequest,
  ): Promise<DamageWithActualKind | undefined> {
    const { files, target } = this.#options;
    const random = makeRandom(`${request.seed}/${node}`);
    await using stored = await files.open(node);
    for (const done of kinds) {
      const patterns = this.#selectPatterns(done, request);
      const damage = await (patterns === undefined
        ? target.damage?.(done, stored)
        : chooseDamageByPattern(done, patterns, stored, random));
      if (damage === undefined) continue;
      this.#damaged.set(node, await applyDamage(stored, damage));
      if (patterns !== undefined) this.#states.set(node, 'damaged');
      if (patterns !== undefined && !('isMissing' in damage))
        this.#readWatches.set(node, await files.watchReads?.(node, damage.path));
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

  /** Restores the data of stopped nodes. A running node has repaired, or not yet met, the damage. */
  async #restoreNodeData(nodes: readonly NodeId[]): Promise<void> {
    const { processes, files } = this.#options;
    await awaitAllSettled(
      nodes.map(async (node) => {
        const undo = this.#damaged.get(node);
        const isDown = processes.pid(node) === undefined;
        const isByPattern = this.stateOf(node) !== 'intact';
        if (undo !== undefined) {
          await using stored = isDown ? await files.open(node) : undefined;
          const isUndone = stored !== undefined && (await undo(stored));
          if (isByPattern && !isUndone) this.#lingering.add(node);
        }
        // From now on, an exit of the node is reported.
        this.#damaged.delete(node);
        if (!isDown) return;
        await processes.start(node);
        if (!isByPattern) return;
        if ((await this.#waitForResponseOrExit(node)) !== 'served')
          this.#states.set(node, 'failed');
        else if (!this.#lingering.has(node)) this.#states.set(node, 'intact');
      }),
    );
  }
}

function locateDamage(damage: DataFileDamage): string {
  if ('isMissing' in damage) return damage.path;
  return `${damage.path}@${'at' in damage ? damage.at : damage.keptBytes}`;
}

/** SAFETY: no undo overwrites later data, which the node may have acknowledged. */
async function applyDamage(stored: NodeFiles, damage: DataFileDamage): Promise<UndoDamage> {
  const { path } = damage;
  const find = async (files: NodeFiles) => (await files.list()).find((one) => one.path === path);
  if ('isMissing' in damage) {
    await stored.moveAside(path);
    return async (later) => {
      if ((await find(later)) !== undefined) return false;
      await later.restore(path);
      return true;
    };
  }
  if ('at' in damage) {
    const { at } = damage;
    const before = await stored.read(path, at, 1);
    const flipped = defined(before[0], `${path} has no byte at offset ${at}`) ^ BIT_FLIP_MASK;
    await stored.write(path, at, Uint8Array.of(flipped));
    return async (later) => {
      const [byte] = (await find(later)) === undefined ? [] : await later.read(path, at, 1);
      // The node may have repaired the file itself.
      if (byte !== flipped) return byte === before[0];
      await later.write(path, at, before);
      return true;
    };
  }
  const { keptBytes, lostBytes } = damage;
  const { bytes = 0 } = (await find(stored)) ?? {};
  const lost = await stored.read(path, keptBytes, lostBytes);
  const keptData = await measureData({ path, bytes: keptBytes }, stored);
  await stored.resize(path, keptBytes);
  return async (later) => {
    const file = await find(later);
    if (file === undefined) return false;
    if ((await measureData(file, later)) !== keptData)
      return Buffer.compare(await later.read(path, keptBytes, lostBytes), lost) === 0;
    await later.write(path, keptBytes, lost);
    await later.resize(path, Math.max(bytes, file.bytes));
    return true;
  };
}
