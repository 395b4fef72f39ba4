import type { Clock } from '../contracts/clock.ts';
import type {
  Cluster,
  DamageControl,
  DamageLook,
  DiskFault,
  FileControl,
  NodeFiles,
  ProcessControl,
  UnexpectedExit,
} from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Damage, DamageKind, Target } from '../contracts/target.ts';
import { allEnded } from '../lib/all-ended.ts';
import { defined } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { extended } from './extended.ts';

/** Time limit for a restarted node to load its data and either respond or exit. */
const ANSWER_NS_MAX = 15 * SECOND;
const LOOK_NS_MAX = 500 * MILLISECOND;
const LOOK_STEP_NS = 20 * MILLISECOND;
/** The fallback kind of damage, which is possible with any data. */
const USUAL: DamageKind = 'bit-flip';
const KINDS: readonly DamageKind[] = [USUAL, 'missing-file', 'snapshot'];
/** Any bit would do; this one is in the middle of the byte. */
const FLIPPED_BIT = 0x10;

export interface DamageParts {
  readonly target: Pick<Target, 'probe' | 'damage'>;
  readonly clock: Clock;
  /** Aborts the operation in progress. */
  readonly signal: AbortSignal;
}

/** Adds the data corruption fault, if the target supports it and node files are accessible. */
export function withDamage(cluster: Cluster, parts: DamageParts): Cluster {
  const { files, processes } = cluster;
  if (parts.target.damage === undefined || files === undefined || processes === undefined) {
    return cluster;
  }
  const damager = new Damager({ cluster, files, processes, ...parts });
  return extended(cluster, {
    damage: damager,
    onUnexpectedExit: (listener) => damager.onUnexpectedExit(listener),
  });
}

interface Damaged {
  /** Restores the original data. */
  readonly undo: (stored: NodeFiles) => Promise<void>;
}

interface Done {
  readonly done: DamageKind;
  readonly damage: Damage;
}

type Parts = DamageParts & {
  readonly cluster: Cluster;
  readonly files: FileControl;
  readonly processes: ProcessControl;
};

class Damager implements DamageControl {
  readonly #parts: Parts;
  readonly #damaged = new Map<NodeId, Damaged>();
  /** Nodes with damaged data. Their exits are expected and are not reported as crashes. */
  readonly #excused = new Set<NodeId>();
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void {
    this.#listeners.push(listener);
    if (this.#listeners.length > 1) return;
    this.#parts.cluster.onUnexpectedExit((exit) => {
      if (this.#excused.has(exit.node)) return;
      for (const one of this.#listeners) one(exit);
    });
  }

  async damage(nodes: readonly NodeId[], kind: string): Promise<DiskFault> {
    const wanted = defined(
      KINDS.find((one) => one === kind),
      `unknown kind of damage: ${kind}`,
    );
    await using healing = new AsyncDisposableStack();
    healing.defer(() => this.#heal(nodes));
    const looks = await allEnded(nodes.map((node) => this.#damage(node, wanted)));
    const moved = healing.move();
    return { looks, [Symbol.asyncDispose]: () => moved.disposeAsync() };
  }

  async healAll(): Promise<void> {
    await this.#heal([...this.#damaged.keys()]);
  }

  async #damage(node: NodeId, wanted: DamageKind): Promise<DamageLook> {
    const { processes } = this.#parts;
    await processes.kill(node);
    // A restart may create another log file, so it is worth a retry. A snapshot takes longer.
    const mayComeSoon = wanted === 'missing-file';
    let found = await this.#try(node, mayComeSoon ? [wanted] : [wanted, USUAL]);
    if (found === undefined && mayComeSoon) {
      await processes.start(node);
      await this.#answerOf(node);
      await processes.kill(node);
      found = await this.#try(node, [wanted, USUAL]);
    }
    await processes.start(node);
    const answer = await this.#answerOf(node);
    // An unresponsive node could still do anything with the damaged data.
    if (answer === 'silent') await processes.kill(node);
    const { done = null, damage } = found ?? {};
    const file =
      damage === undefined ? null : 'at' in damage ? `${damage.path}@${damage.at}` : damage.path;
    return { type: 'damage', node, wanted, done, file, answer };
  }

  /** Applies the first kind of damage that is possible with the node's current data. */
  async #try(node: NodeId, kinds: readonly DamageKind[]): Promise<Done | undefined> {
    const { files, target } = this.#parts;
    await using stored = await files.open(node);
    for (const done of kinds) {
      const damage = await target.damage?.(done, stored);
      if (damage === undefined) continue;
      this.#damaged.set(node, { undo: await inflict(stored, damage) });
      this.#excused.add(node);
      return { done, damage };
    }
    return undefined;
  }

  async #answerOf(node: NodeId): Promise<DamageLook['answer']> {
    const { clock, cluster, processes, target, signal } = this.#parts;
    const deadlineNs = clock.now() + ANSWER_NS_MAX;
    while (clock.now() < deadlineNs && !signal.aborted) {
      if (processes.pid(node) === undefined) return 'refused';
      const status = await target.probe(cluster.url(node), LOOK_NS_MAX);
      if (status !== undefined && !('failure' in status)) return 'served';
      await clock.sleep(LOOK_STEP_NS, signal);
    }
    return 'silent';
  }

  /** Restores the data of stopped nodes. A running node has repaired or overwritten the damage. */
  async #heal(nodes: readonly NodeId[]): Promise<void> {
    const { processes } = this.#parts;
    await allEnded(
      nodes.map(async (node) => {
        const damaged = this.#damaged.get(node);
        if (processes.pid(node) === undefined) {
          if (damaged !== undefined) {
            await using stored = await this.#parts.files.open(node);
            await damaged.undo(stored);
          }
          // From now on, an exit of the node counts as a crash.
          this.#excused.delete(node);
          await processes.start(node);
        }
        this.#damaged.delete(node);
        this.#excused.delete(node);
      }),
    );
  }
}

/** Applies the damage and returns a function that reverts it. */
async function inflict(stored: NodeFiles, damage: Damage): Promise<Damaged['undo']> {
  const { path } = damage;
  if (!('at' in damage)) {
    await stored.takeAway(path);
    return (later) => later.putBack(path);
  }
  const { at } = damage;
  const before = await stored.read(path, at, 1);
  const byte = defined(before[0], `${path} has a byte at offset ${at}`);
  await stored.write(path, at, Uint8Array.of(byte ^ FLIPPED_BIT));
  return (later) => later.write(path, at, before);
}
