import type { Json } from '../../checker/index.ts';
import type { Invocation } from '../contracts/client.ts';
import type { WaitingTransaction } from '../contracts/transaction-steps.ts';
import type { Workload, WorkloadOptions } from '../contracts/workload.ts';
import type { FinishedOperation } from './recorder.ts';
import type { NodeId } from '../contracts/names.ts';

const SAMPLE_KEYS_MAX = 256;
const TRACKED_KEYS_MAX = 16 * SAMPLE_KEYS_MAX;
/** A correct store accepts these functions and steps in every state of a key. */
export const PLAIN_WRITES: ReadonlySet<Json | undefined> = new Set([
  'write',
  'put',
  'add',
  'append',
  'incr',
  'enqueue',
  'send',
  'upload',
  'w',
]);
const CONDITIONAL_WRITES: ReadonlySet<string> = new Set(['cas', 'acquire', 'create', 'update']);
/** A fault fails writes of many keys. A blocked key also fails without one, or had a write in flight. */
const SUSPICION = { withoutFault: 10, info: 1, fail: 0 };

export interface UnwrittenKey {
  readonly name: string;
  /** The node that must accept the write; undefined if any node may. */
  readonly node?: NodeId;
  /** Returns a write of this key alone. Each call gives a new value, which no unique index rejects. */
  readonly drawWrite: () => Invocation;
}

/** Tracks the keys of a built-in workload whose last write has failed. */
export class UnwrittenKeyTracker {
  readonly #workload: Workload;
  readonly #load: WorkloadOptions;
  #keys = new Map<string, { readonly write: Invocation; readonly suspicion: number }>();
  /**
   * The functions that have been served. A conditional one must have been refused with `applied: false`,
   * because a client may instead report a refusal as a failure, or wait for a lock.
   */
  readonly #answered = new Set<string>();
  /** The last plain write that each node has accepted. */
  readonly #accepted = new Map<NodeId, readonly [name: string, write: Invocation]>();
  #valueMax = 0;

  constructor(workload: Workload, load: WorkloadOptions) {
    this.#workload = workload;
    this.#load = load;
  }

  record({ node, invocation, completion }: FinishedOperation, isUnderFault: () => boolean): void {
    const { f } = invocation;
    if (completion.type === 'ok' && CONDITIONAL_WRITES.has(f) === (completion.applied === false))
      this.#answered.add(f);
    for (const [name, write, value] of splitByKey(invocation)) {
      if (typeof value === 'number') this.#valueMax = Math.max(this.#valueMax, value);
      if (completion.type !== 'ok') {
        const added = SUSPICION[isUnderFault() ? completion.type : 'withoutFault'];
        this.#keys.set(name, { write, suspicion: added + (this.#keys.get(name)?.suspicion ?? 0) });
      } else if (completion.applied !== false) this.#keys.delete(name);
      if (completion.type === 'ok' && !CONDITIONAL_WRITES.has(f))
        this.#accepted.set(node, [name, write]);
    }
    if (this.#keys.size > TRACKED_KEYS_MAX)
      this.#keys = new Map(this.#sort().slice(0, TRACKED_KEYS_MAX / 2));
  }

  /** Returns a key for each of the given nodes, and then the most suspect keys. */
  sample(writers: readonly NodeId[]): readonly UnwrittenKey[] {
    const ofNodes = [...this.#accepted].flatMap(([node, [name, write]]) =>
      writers.includes(node) ? { name, node, drawWrite: () => this.#renew(write) } : [],
    );
    const usable = this.#sort().flatMap(([name, { write: failed }]) => {
      // A blocked key may still refuse a comparison, so a plain write is the better test.
      const plain =
        failed.f === 'cas' ? this.#workload.markerWrite?.(name, 0, this.#load) : undefined;
      const write = plain ?? failed;
      return this.#answered.has(write.f) ? { name, drawWrite: () => this.#renew(write) } : [];
    });
    return [...ofNodes, ...usable.slice(0, SAMPLE_KEYS_MAX)];
  }

  #sort() {
    return [...this.#keys].toSorted(([, a], [, b]) => b.suspicion - a.suspicion);
  }

  #renew(write: Invocation): Invocation {
    const isFixed = this.#load.values !== undefined || this.#workload.model.includes('counter');
    if (isFixed || CONDITIONAL_WRITES.has(write.f)) return write;
    const renew = (value: Json = null): Json => {
      if (typeof value === 'string') return `final${++this.#valueMax} `;
      return typeof value === 'number' ? ++this.#valueMax : value;
    };
    if (write.f !== 'txn') return { ...write, value: renew(write.value) };
    return { ...write, value: listSteps(write).map((step) => step.with(2, renew(step[2]))) };
  }
}

function listSteps({ value }: Invocation): readonly (readonly Json[])[] {
  return Array.isArray(value) ? value.filter((step) => Array.isArray(step)) : [];
}

/**
 * Returns the name, the write and the value of each key that the operation writes. The writes omit a
 * wait, because a correct store may abort every transaction that stays open for so long.
 */
function splitByKey({
  wait: _wait,
  ...invocation
}: WaitingTransaction): readonly (readonly [string, Invocation, Json | undefined])[] {
  const { f, key, value } = invocation;
  if (f !== 'txn') {
    const isWrite = PLAIN_WRITES.has(f) || CONDITIONAL_WRITES.has(f);
    return isWrite && key !== undefined ? [[key, invocation, value]] : [];
  }
  return listSteps(invocation)
    .filter(([type]) => PLAIN_WRITES.has(type))
    .map((step) => {
      const name = typeof step[1] === 'string' ? step[1] : JSON.stringify(step[1]);
      return [
        key === undefined ? name : `${key}/${name}`,
        { ...invocation, value: [step] },
        step[2],
      ];
    });
}
