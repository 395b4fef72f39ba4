import type { Completion, Invocation } from '../../src/contracts/client.ts';
import type {
  NextOperationRequest,
  GeneratorDecision,
  OperationSource,
} from '../../src/contracts/workload.ts';
import { assert, defined } from '../../src/lib/assert.ts';
import { MILLISECOND } from '../../src/lib/duration.ts';
import type { SeededRandomGenerator } from '../../src/lib/prng.ts';
import { SOURCE_DONE_INSTRUCTION, mergeWaitInstructions } from './base.ts';
import { pickWeighted, sum } from './weighted.ts';

/** Under a fault, each key in the colder half of the slots gets one operation in this time. */
const COLD_KEY_INTERVAL_NS = 50 * MILLISECOND;
/** A key that outlives the lag gets at most this many further operations, so that it can be checked. */
const LAGGING_KEY_OPS_MAX = 50_000;

export interface KeyRotationOptions {
  /** The relative probability of each active key. */
  readonly weights: readonly number[];
  /** The number of operations per key before a new key replaces it. At least 1. */
  readonly keyOps: number;
  /** Replaces `keyOps` during a fault, so that a key can outlast the locks and leases of the victims. */
  readonly keyOpsUnderFault?: number | undefined;
  /** How many recent keys stay unfinished for final reads. It includes all active keys. */
  readonly lastKeysMax: number;
  /** The number of consecutive operations on one key. By default, each operation draws its key. */
  readonly burstSize?: number | undefined;
  /**
   * A key also retires when this many of its operations have an unknown outcome, or may soon have
   * one. Each of them can double the work of the checker.
   */
  readonly unresolvedMax?: number;
  /** Creates the operations of one key. Each must carry that key. */
  readonly source: (key: string) => OperationSource;
}

interface ActiveKey {
  readonly key: string;
  /** The position of the key in creation order. */
  readonly number: number;
  readonly source: OperationSource;
  operationsLeft: number;
  inFlight: number;
  /** The number of operations that ended as `info`. */
  unknown: number;
  /** When the key was last drawn under a fault. */
  drawnNs: number;
  firstDrawnNs: number | undefined;
}

/**
 * Generates operations on a few keys at a time, replacing each key after `keyOps` operations or
 * when its source ends, or when too many of its outcomes are unknown. Checking one register is
 * exponential in the worst case, so per-key histories must stay short.
 */
export class RotatingKeyOperationSource implements OperationSource {
  readonly #options: KeyRotationOptions;
  readonly #random: SeededRandomGenerator;
  readonly #totalWeight: number;
  readonly #slots: ActiveKey[];
  /** Whether the sources need completions. All keys use the same kind of source. */
  readonly #isListening: boolean;
  /** The newest retired keys, in creation order. All other retired keys are finished. */
  readonly #retired: Pick<ActiveKey, 'key' | 'number'>[] = [];
  readonly #finished: string[] = [];
  #keys = 0;
  #draws = 0;
  #lastSlot = 0;
  #isDone = false;

  constructor(options: KeyRotationOptions, random: SeededRandomGenerator) {
    assert(options.keyOps >= 1, 'keyOps must be at least 1');
    assert(options.lastKeysMax >= options.weights.length, 'lastKeysMax must cover active keys');
    this.#options = options;
    this.#random = random;
    this.#totalWeight = sum(options.weights);
    this.#slots = options.weights.map(() => this.#newKey());
    this.#isListening = this.#slots.some(({ source }) => source.onCompletion !== undefined);
  }

  next(request: NextOperationRequest): GeneratorDecision {
    const first = this.#chooseSlot(request);
    const draw = this.#drawFromSlot(first, request);
    if (draw.type !== 'wait') return draw;
    let wait = draw;
    for (let slot = 0; slot < this.#slots.length; slot++) {
      if (slot === first) continue;
      const other = this.#drawFromSlot(slot, request);
      if (other.type !== 'wait') {
        if (request.pair !== undefined) this.#lastSlot = slot;
        return other;
      }
      wait = mergeWaitInstructions(wait, other);
    }
    return wait;
  }

  onCompletion(process: number, invocation: Invocation, completion: Completion): void {
    const active = this.#slots.find(({ key }) => key === invocation.key);
    if (active !== undefined) {
      active.inFlight--;
      if (completion.type === 'info') active.unknown++;
    }
    if (!this.#isListening) return;
    for (const { source } of this.#slots) source.onCompletion?.(process, invocation, completion);
  }

  /** Returns the keys for final reads: the recently retired ones, then the active ones. */
  finalReadKeys(): readonly string[] {
    return [...this.#retired, ...this.#slots].map(({ key }) => key);
  }

  /** Returns, once each, the keys that neither `next` nor `finalReadKeys` will use again. */
  takeFinishedKeys(): readonly string[] {
    return this.#finished.splice(0);
  }

  #chooseSlot({ isUnderFault, nowNs, pair }: NextOperationRequest): number {
    if (pair?.isSecond === true) return this.#lastSlot;
    if (this.#draws++ % (this.#options.burstSize ?? 1) !== 0) return this.#lastSlot;
    const drawn = pickWeighted(this.#options.weights, this.#totalWeight, this.#random);
    this.#lastSlot = isUnderFault === true ? this.#spareColdKey(drawn, nowNs) : drawn;
    return this.#lastSlot;
  }

  /**
   * Redirects a draw from a recently used cold key to the hottest slot. Cold keys thus outlast a
   * fault at any throughput, and clients on both sides of a partition use them.
   */
  #spareColdKey(slot: number, nowNs: number): number {
    const active = defined(this.#slots[slot], 'the slot has no active key');
    if (slot < this.#slots.length / 2) return slot;
    if (nowNs - active.drawnNs < COLD_KEY_INTERVAL_NS) return 0;
    active.drawnNs = nowNs;
    return slot;
  }

  #drawFromSlot(slot: number, request: NextOperationRequest): GeneratorDecision {
    if (this.#isDone) return SOURCE_DONE_INSTRUCTION;
    let active = defined(this.#slots[slot], 'the slot has no active key');
    if (this.#hasTooManyUnresolved(active, request)) active = this.#replaceKeyInSlot(slot);
    let draw = active.source.next(request);
    if (draw.type === 'done') {
      active = this.#replaceKeyInSlot(slot);
      draw = active.source.next(request);
      // If a new key has no operations at all, further keys would have none either.
      if (draw.type === 'done') this.#isDone = true;
    }
    if (draw.type !== 'invoke') return draw;
    active.inFlight++;
    const { keyOps, keyOpsUnderFault = keyOps } = this.#options;
    const extra = request.isUnderFault === true ? keyOpsUnderFault - keyOps : 0;
    const isYoung =
      request.nowNs - (active.firstDrawnNs ??= request.nowNs) < (request.keyAgeNsMin ?? 0);
    if (--active.operationsLeft + (isYoung ? LAGGING_KEY_OPS_MAX : extra) <= 0)
      this.#replaceKeyInSlot(slot);
    return draw;
  }

  /** Operations in flight count only if they may time out, so a healthy store keeps its contention. */
  #hasTooManyUnresolved({ unknown, inFlight }: ActiveKey, request: NextOperationRequest): boolean {
    const mayTimeOut = request.isUnderFault === true || unknown > 0;
    return mayTimeOut && unknown + inFlight >= (this.#options.unresolvedMax ?? Infinity);
  }

  #replaceKeyInSlot(slot: number): ActiveKey {
    const { key, number } = defined(this.#slots[slot], 'the slot has no active key');
    const next = this.#newKey();
    this.#slots[slot] = next;
    this.#retired.push({ key, number });
    this.#retired.sort((a, b) => a.number - b.number);
    if (this.#retired.length + this.#slots.length > this.#options.lastKeysMax)
      this.#finished.push(defined(this.#retired.shift(), 'there is no retired key').key);
    return next;
  }

  #newKey(): ActiveKey {
    const number = this.#keys++;
    const key = `k${number}`;
    const { keyOps, source } = this.#options;
    return {
      key,
      number,
      source: source(key),
      operationsLeft: keyOps,
      inFlight: 0,
      unknown: 0,
      drawnNs: -Infinity,
      firstDrawnNs: undefined,
    };
  }
}
