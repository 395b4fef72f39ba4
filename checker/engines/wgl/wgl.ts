import type { UnknownReason } from '../../verdict.ts';
import { Crashed } from './crashed.ts';
import { Memo } from './memo.ts';
import { NONE } from '../numbering.ts';
import type { Demands, Problem } from './problem.ts';
import { arrange, layout, visibleLater } from './window.ts';

export type SearchResult =
  /** A legal order of all completed operations and of the crashed ones that it needs. */
  | { readonly type: 'linearizable'; readonly order: Int32Array }
  | { readonly type: 'not-linearizable' }
  /** Only with a loose count of crashed operations: the order found uses too many of these runs. */
  | { readonly type: 'overused'; readonly runs: readonly number[] }
  | { readonly type: 'unknown'; readonly reason: UnknownReason };

export interface SearchOptions {
  /**
   * Use everything that is known about operations whose effect is independent of the state. This is
   * the default. It refutes faster, but says less about where the history becomes illegal.
   */
  readonly isLookingAhead?: boolean;
  /** Do not count the uses of each crashed operation exactly: see the pools of `Crashed`. */
  readonly pools?: Int32Array;
  /** Memory limit in bytes, kept as far as forgetting configurations can help. Default 512 MiB. */
  readonly memoryBytesMax?: number;
}

/**
 * Depth first search for a linearization (Wing & Gong 1993), which remembers the configurations
 * that it has visited (Lowe 2017).
 *
 * A configuration consists of:
 *
 * - a *position* in the events: the completion of an operation that is not placed yet, while
 *   everything that completed before is placed;
 * - the *open* operations: those that are pending there (invoked before, completing after) and not
 *   placed;
 * - the state of the object;
 * - how many crashed operations of each kind were used.
 *
 * Operations invoked after the position cannot come before the one that completes there. So this
 * describes the past completely, in as many bits as there are clients. A configuration is *alive*
 * if some legal order places everything that is left.
 *
 * Each of the following reductions skips steps, but never all good ones: from a configuration that
 * is alive, at least one step that is tried leads to another one that is alive.
 *
 * - *Reads are eager*: a read-only operation is placed as soon as it fits. Moving it to the front
 *   of a legal continuation changes no state, because the object is deterministic.
 * - *Free operations alone*: if an open operation commutes with all that overlap it
 *   (`Problem.isFree`), no other is tried. In a legal continuation it may come after some of these.
 *   It can be moved before them one by one, and nothing changes.
 * - *One of a class*: of interchangeable candidates only the one that returns first is tried, and
 *   crashed ones last. Suppose that a continuation begins with `b` and has `a` of the same class
 *   later (or never, if `a` crashed). Swap them. `a` may come now. `b` may take the place of `a`,
 *   because nothing invoked after `b` returned can stand before `a`, which returns earlier.
 *
 * More is known if the effect of every operation is independent of the state. A write is *plain* if
 * it requires no state, unlike a CAS. A pending plain write is *fresh* as long as, since its
 * invocation, no plain write was placed and the state was never the one that it writes. A plain
 * write that is not fresh may be left out of what is still to be placed: it fits unseen right
 * before that other write, or in that state. `arrange` puts it there. So from here on, `alive`
 * means that some legal order places everything that is left, except perhaps some writes that are
 * not fresh.
 *
 * - *Useful writes*: of the plain writes, only some are tried: the one at the position, those whose
 *   value an open operation requires, and all of them if an open operation forbids the state. Let a
 *   legal continuation begin with another write `w`, and let `m` be the next mutation in it. The
 *   operations between them, and `m`, come no later than the operation at the position, so they are
 *   open now. None of them requires what `w` made or forbids the state, so they fit without `w`
 *   too. Hence `m` is not a CAS but a plain write, and `w` can be put unseen right before it. So
 *   the continuation without `w` begins with a step that is tried, or with another one like `w`.
 *   Placing the plain write `m` makes `w` one that may be left out. (There always is such an `m`:
 *   otherwise the operation at the position would be among those between, and would fit now.)
 * - *Crashed operations only when useful*: the same holds for crashed plain writes, and for a
 *   crashed CAS whose value nobody requires. Without it, everything else follows from the state
 *   before.
 * - *Returning unseen*: a plain write at the position that is not fresh may be left out. Nothing
 *   else is tried if nobody can see its value: no open operation, and none invoked later
 *   (`visibleLater`). If it writes the present state, it is placed instead, which costs nothing and
 *   makes other writes not fresh.
 * - *Look ahead*: steps after which some operation could never be placed are skipped, see
 *   `#isDeadEnd`.
 *
 * The search runs in slices, so that its caller can watch a clock, do other things, or give up.
 */
export class Search {
  readonly #problem: Problem;
  /** Undefined if the effect of some operation depends on the state. */
  readonly #values: Demands | undefined;
  /** Whether plain writes may return without being placed, see *Returning unseen* above. */
  readonly #isAbsorbing: boolean;
  readonly #isLookingAhead: boolean;
  readonly #memo: Memo;
  readonly #memoryBytesMax: number;
  #spaceBytesMax: number;

  readonly #events: Int32Array;
  readonly #slotOf: Int32Array;
  readonly #isVisible: Uint8Array;

  // The present configuration, and how the search got there.
  #position = 0;
  readonly #open: Int32Array;
  readonly #fresh: Int32Array;
  readonly #crashed: Crashed;
  /** Pending reads and pending plain writes, as sets of bits. */
  readonly #reads: Int32Array;
  readonly #writes: Int32Array;
  readonly #key: Int32Array;
  readonly #burden: Int32Array;
  /** The pending operation for each bit of these sets; meaningless where the bit is 0. */
  readonly #occupant: Int32Array;
  /** The operations placed so far, in order. `~w` stands for a write `w` that returned unseen. */
  #trail: Int32Array;
  #trailLength = 0;
  /** How many completed operations are not placed yet. */
  #left: number;
  /**
   * For each state, how many operations that are not placed yet: completed ones that require it,
   * completed ones that forbid it, and all that produce it.
   */
  readonly #demand: Int32Array;
  readonly #forbidden: Int32Array;
  readonly #supply: Int32Array;

  // A stack with one frame for each configuration on the present path. The candidates of all frames
  // are in a stack of their own. The layout of a frame is `[position, state, trail length, next
  // candidate, candidates' begin and end, …open, …fresh]`.
  #frames: Int32Array;
  readonly #stride: number;
  #depth = 0;
  #candidates: Int32Array = new Int32Array(256);
  #candidatesLength = 0;
  readonly #bestOfClass: Int32Array;
  readonly #stampOfClass: Int32Array;
  readonly #stampOfNeed: Int32Array;
  /** Room for the states whose producers `#findNeeds` has yet to examine. */
  readonly #needsFound: Int32Array;
  #stamp = 0;

  #result: SearchResult | undefined;
  #orphan: number | undefined;
  #steps = 0;
  /**
   * A step takes longer the more operations are pending or crashed. `#work` counts those that were
   * examined, so that a slice of slow steps ends early.
   */
  #work = 0;
  #workEnd = WORK_AT_FIRST;
  readonly #workPerStep: number;
  readonly #ends = new Map<number, readonly number[]>();

  // The furthest point that any branch has reached, and the order that led there. This order shares
  // a prefix with the trail, so only the part that changed is copied.
  #blocked: number = NONE;
  #blockedAt = -1;
  #deepest: Int32Array;
  #deepestLength = 0;
  #unchanged = 0;

  constructor(problem: Problem, options: SearchOptions = {}) {
    const { completed, size, values } = problem;
    this.#problem = problem;
    this.#values = values;
    this.#isLookingAhead = options.isLookingAhead ?? true;
    this.#isAbsorbing = this.#isLookingAhead && values !== undefined;
    this.#memoryBytesMax = options.memoryBytesMax ?? 2 ** 29;
    this.#spaceBytesMax = this.#memoryBytesMax / 4;
    const laidOut = layout(problem);
    this.#events = laidOut.events;
    this.#slotOf = laidOut.slotOf;
    this.#isVisible = visibleLater(problem, laidOut);
    const words = (laidOut.slots + 31) >>> 5;
    this.#open = new Int32Array(words);
    this.#fresh = new Int32Array(words);
    this.#occupant = new Int32Array(32 * words);
    this.#crashed = new Crashed(problem, options.pools);
    this.#workPerStep = laidOut.slots + this.#crashed.runs;
    this.#trail = new Int32Array(size);
    this.#deepest = new Int32Array(size);
    this.#left = completed;
    const states = values?.states ?? 0;
    this.#demand = new Int32Array(states);
    this.#forbidden = new Int32Array(states);
    this.#supply = new Int32Array(states);
    for (let i = 0; i < size; i++) this.#count(i, 1);
    this.#stampOfNeed = new Int32Array(states);
    this.#needsFound = new Int32Array(states);
    this.#bestOfClass = new Int32Array(problem.classes);
    this.#stampOfClass = new Int32Array(problem.classes);
    this.#stride = FRAME + 2 * words;
    this.#frames = new Int32Array(64 * this.#stride);
    const bytes = this.#fixedBytes();
    const share = problem.space === undefined ? 1 : 1 / 2;
    this.#reads = new Int32Array(words);
    this.#writes = new Int32Array(words);
    this.#key = new Int32Array(words);
    this.#burden = new Int32Array(this.#isAbsorbing ? 2 * words : words);
    const { used, guards } = this.#crashed;
    const configuration = { key: this.#key, burden: this.#burden, used, guards };
    this.#memo = new Memo(configuration, (this.#memoryBytesMax - bytes) * share);
    const orphan = this.#isLookingAhead ? this.#findOrphan() : NONE;
    if (orphan === NONE) {
      this.#enter(problem.initial);
    } else {
      this.#orphan = orphan;
      this.#result = { type: 'not-linearizable' };
    }
  }

  /** How many configurations were visited. */
  get steps(): number {
    return this.#steps;
  }

  /** Memory in use, in bytes. It may exceed the limit where forgetting does not help. */
  get bytes(): number {
    return this.#fixedBytes() + this.#memo.bytes + (this.#problem.space?.bytes ?? 0);
  }

  /** How many configurations were forgotten to save memory. */
  get forgotten(): number {
    return this.#memo.forgotten;
  }

  /**
   * Some orders of all completed operations except the last one to return, which did not fit after
   * them. Each leads to another state. There are at most `ENDS_MAX`, even if more exist.
   */
  get ends(): Iterable<readonly number[]> {
    return this.#ends.values();
  }

  /**
   * The completed operation that no branch of the search got past, and a longest order before it.
   * That order contains everything that completed before that operation did.
   */
  get deepest(): { readonly blocked: number; readonly order: readonly number[] } | undefined {
    if (this.#blocked === NONE) return undefined;
    const order = arrange(this.#problem, this.#deepest.subarray(0, this.#deepestLength));
    return { blocked: this.#blocked, order: [...order] };
  }

  /** The operation of `deepest`, without the cost of its order. */
  get blocked(): number | undefined {
    return this.#blocked === NONE ? undefined : this.#blocked;
  }

  /** An operation that requires a state which nothing produces: it refutes before any search. */
  get orphan(): number | undefined {
    return this.#orphan;
  }

  /**
   * Continues for about this many steps, or for fewer if they are slow. Undefined while there is no
   * result yet.
   */
  advance(steps: number): SearchResult | undefined {
    const { space } = this.#problem;
    const until = this.#steps + steps;
    const bytesEnd = (space?.bytesVisited ?? 0) + steps * STATE_BYTES_PER_STEP;
    this.#work = 0;
    this.#workEnd = steps * WORK_PER_STEP;
    while (this.#result === undefined && this.#steps < until && this.#work < this.#workEnd) {
      if (space !== undefined) {
        if (space.bytesVisited > bytesEnd) break;
        if ((this.#steps & 0xff) === 0) this.#forgetStates();
      }
      if (this.#depth === 0) {
        this.#result = { type: 'not-linearizable' };
        break;
      }
      const frame = (this.#depth - 1) * this.#stride;
      this.#restore(frame);
      const at = this.#frames[frame + CANDIDATE] as number;
      if (at === this.#frames[frame + CANDIDATES_END]) {
        this.#candidatesLength = this.#frames[frame + CANDIDATES_BEGIN] as number;
        this.#depth--;
        continue;
      }
      this.#frames[frame + CANDIDATE] = at + 1;
      const candidate = this.#candidates[at] as number;
      const state = this.#frames[frame + STATE] as number;
      if (candidate < 0) {
        this.#leaveOut(~candidate);
        this.#enter(state, true);
      } else {
        const next = this.#problem.transition(state, candidate);
        this.#place(candidate);
        this.#enter(next, next === state);
      }
    }
    return this.#result;
  }

  /**
   * Enters a new configuration: places reads that fit, moves on to the next completion of an
   * operation without a place, and prepares the steps to try from there, unless this configuration
   * was seen before.
   */
  #enter(state: number, isSameState = false): void {
    this.#steps++;
    this.#work += this.#workPerStep;
    if (!isSameState) this.#greet(state);
    const blocked = this.#goOn(state);
    if (blocked === NONE) {
      const order = arrange(this.#problem, this.#trail.subarray(0, this.#trailLength));
      const runs = this.#crashed.isExact ? [] : this.#crashed.assign(order);
      this.#result =
        runs.length === 0 ? { type: 'linearizable', order } : { type: 'overused', runs };
      return;
    }
    this.#weigh();
    const isNew = this.#memo.add(this.#position, this.#indistinguishable(state));
    this.#work += this.#memo.takeWork();
    if (!isNew) return;
    if (this.#left === 1) this.#recordEnd(state);
    this.#recordProgress(blocked);
    const begin = this.#candidatesLength;
    if (this.#isAbsorbing) this.#collectUseful(state, blocked);
    else this.#collect(state, blocked);
    this.#pushFrame(state, begin);
  }

  /** In a new state: places pending reads that fit; pending writes of this state may go unseen. */
  #greet(state: number): void {
    const { isReadOnly } = this.#problem;
    for (let word = 0; word < this.#open.length; word++) {
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        if (isReadOnly[operation] === 1) {
          if (this.#fits(state, operation)) this.#place(operation);
        } else if (this.#isAbsorbing && this.#isPlainOf(operation, state)) {
          this.#fresh[word] = (this.#fresh[word] as number) & ~bit;
        }
      }
    }
  }

  /** Moves on to the next completion without a place. @returns the operation; NONE at the end */
  #goOn(state: number): number {
    const { isReadOnly } = this.#problem;
    const events = this.#events;
    for (; this.#position < events.length; this.#position++) {
      const event = events[this.#position] as number;
      const operation = event >>> 1;
      const slot = this.#slotOf[operation] as number;
      const word = slot >>> 5;
      const bit = 1 << (slot & 31);
      if ((event & 1) === 1) {
        const isOpen = ((this.#open[word] as number) & bit) !== 0;
        if (isOpen && !(this.#isAbsorbing && this.#returnsUnseen(state, operation, word, bit))) {
          return operation;
        }
        this.#vacate(slot);
        continue;
      }
      this.#occupy(slot, operation);
      if (isReadOnly[operation] === 1 && this.#fits(state, operation)) {
        this.#record(operation, operation);
        continue;
      }
      this.#open[word] = (this.#open[word] as number) | bit;
      if (this.#isAbsorbing && this.#isPlain(operation) && !this.#isPlainOf(operation, state)) {
        this.#fresh[word] = (this.#fresh[word] as number) | bit;
      }
    }
    return NONE;
  }

  #occupy(slot: number, operation: number): void {
    this.#occupant[slot] = operation;
    const bit = 1 << (slot & 31);
    const word = slot >>> 5;
    if (this.#problem.isReadOnly[operation] === 1) {
      this.#reads[word] = (this.#reads[word] as number) | bit;
    } else if (this.#isAbsorbing && this.#isPlain(operation)) {
      this.#writes[word] = (this.#writes[word] as number) | bit;
    }
  }

  #vacate(slot: number): void {
    const mask = ~(1 << (slot & 31));
    this.#reads[slot >>> 5] = (this.#reads[slot >>> 5] as number) & mask;
    this.#writes[slot >>> 5] = (this.#writes[slot >>> 5] as number) & mask;
  }

  /**
   * Prepares what the memory of configurations compares. An open read is a burden: whatever
   * continues with it also continues without it. The same holds for a plain write that is fresh or
   * already placed. An open write that is not fresh is better than both, since it may be placed or
   * left out. For other mutations, being open is neither better nor worse.
   */
  #weigh(): void {
    const words = this.#open.length;
    for (let word = 0; word < words; word++) {
      const open = this.#open[word] as number;
      const reads = this.#reads[word] as number;
      const writes = this.#writes[word] as number;
      this.#key[word] = open & ~reads & ~writes;
      this.#burden[word] = (open & reads) | (writes & ~open);
      if (this.#isAbsorbing) this.#burden[words + word] = this.#fresh[word] as number;
    }
  }

  /**
   * Saves a choice when a plain write returns whose value nobody can see. It is placed if it writes
   * the present state, and otherwise left out for now, since it fits unseen somewhere before.
   *
   * @returns false if the search has to try it like other operations
   */
  #returnsUnseen(state: number, operation: number, word: number, bit: number): boolean {
    if (!this.#isPlain(operation) || ((this.#fresh[word] as number) & bit) !== 0) return false;
    if (this.#isVisible[operation] !== 0) return false;
    // Many writes may return in one step, and each examines all open operations.
    this.#work += this.#open.length;
    if (this.#work > this.#workEnd) return false;
    const { requires, forbids, produces } = this.#values as Demands;
    for (let w = 0; w < this.#open.length; w++) {
      let bits = this.#open[w] as number;
      while (bits !== 0) {
        const lowest = bits & -bits;
        bits ^= lowest;
        this.#work++;
        const other = this.#occupant[32 * w + 31 - Math.clz32(lowest)] as number;
        if (requires[other] === produces[operation] || forbids[other] !== NONE) return false;
      }
    }
    if (this.#isLastSupply(state, operation)) return false;
    if (this.#isPlainOf(operation, state)) this.#place(operation);
    else this.#leaveOut(operation);
    return true;
  }

  /**
   * Replaces a state by 0 if no operation that is left requires or forbids it: all such states have
   * the same future. This depends only on which completed operations are placed, since crashed ones
   * always count as left. So equal configurations stay equal for the memory.
   */
  #indistinguishable(state: number): number {
    const values = this.#values;
    if (values === undefined) return state;
    const isKnown =
      this.#demand[state] !== 0 ||
      this.#forbidden[state] !== 0 ||
      values.crashedDemand[state] !== 0;
    return isKnown ? state : 0;
  }

  /** Collects the mutations to try next: all possible ones, but only one of each class. */
  #collect(state: number, blocked: number): void {
    const { isReadOnly, isFree, classOf, return: returns } = this.#problem;
    const firstReturn = returns[blocked] as number;
    const stamp = ++this.#stamp;
    const begin = this.#candidatesLength;
    for (let word = 0; word < this.#open.length; word++) {
      if (word > 0 && this.#runsOutOfMemory()) return;
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        if (isReadOnly[operation] === 1) continue;
        const isFitting = this.#fits(state, operation);
        if (isFree?.[operation] === 1) {
          // A free operation that is impossible now will never be possible.
          this.#candidatesLength = begin;
          if (isFitting) this.#push(operation);
          return;
        }
        if (isFitting) this.#consider(operation, stamp);
      }
    }
    this.#sortByReturn(begin);
    for (let run = 0; run < this.#crashed.runs; run++) {
      const operation = this.#crashed.next(run, firstReturn);
      if (operation === NONE || this.#stampOfClass[classOf[operation] as number] === stamp)
        continue;
      if (this.#fits(state, operation) && this.#isUseful(state, operation)) this.#push(operation);
      if (run >= 32 && this.#runsOutOfMemory()) return;
    }
  }

  /** Gives up if the states need far too much memory. One step may compute thousands of them. */
  #runsOutOfMemory(): boolean {
    const bytes = this.#problem.space?.bytes ?? 0;
    if (bytes <= Math.max(this.#memoryBytesMax, STATE_BYTES_ALWAYS)) return false;
    this.#result = { type: 'unknown', reason: 'memory' };
    return true;
  }

  /**
   * Collects the mutations to try next, if the effect of every operation is independent of the
   * state. These are only the useful ones, as explained above.
   */
  #collectUseful(state: number, blocked: number): void {
    const { classOf, isReadOnly, return: returns } = this.#problem;
    const { requires, produces } = this.#values as Demands;
    const firstReturn = returns[blocked] as number;
    const stamp = ++this.#stamp;
    const isLeaving = this.#findNeeds(state, firstReturn, stamp);
    const needs = this.#stampOfNeed;
    const hasFresh = this.#hasFresh();
    let begin = this.#candidatesLength;
    const made = produces[blocked] as number;
    // A write of the present state is better placed: that makes other writes not fresh.
    const mayBeLeftOut =
      this.#isPlain(blocked) &&
      !this.#isFresh(blocked) &&
      !(hasFresh && made === state) &&
      !this.#isLastSupply(state, blocked);
    const isLeftOutLast = mayBeLeftOut && this.#nextRequired(state) === made;
    if (mayBeLeftOut && !isLeftOutLast) {
      this.#push(~blocked);
      begin++;
    }
    for (let word = 0; word < this.#open.length; word++) {
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        if (isReadOnly[operation] === 1) continue;
        const required = requires[operation] as number;
        if (required !== NONE) {
          if (required === state) this.#considerUnlessDead(state, operation, stamp);
          continue;
        }
        const next = produces[operation] as number;
        const isUseful =
          next === state
            ? hasFresh && (needs[next] === stamp || operation === blocked)
            : needs[next] === stamp || isLeaving || operation === blocked;
        if (isUseful) this.#considerUnlessDead(state, operation, stamp);
        else this.#dismiss(classOf[operation] as number, stamp);
      }
    }
    this.#sortByReturn(begin);
    if (isLeftOutLast) this.#push(~blocked);
    for (let run = 0; run < this.#crashed.runs; run++) {
      const operation = this.#crashed.next(run, firstReturn);
      if (operation === NONE || this.#stampOfClass[classOf[operation] as number] === stamp)
        continue;
      const next = produces[operation] as number;
      if (!this.#fits(state, operation)) continue;
      if (
        next === state ? !hasFresh || needs[next] !== stamp : needs[next] !== stamp && !isLeaving
      ) {
        continue;
      }
      if (!this.#isDeadEnd(state, operation)) this.#push(operation);
    }
  }

  /**
   * Marks the states that open operations require, and those that crashed operations need to
   * produce them.
   *
   * @returns whether an open operation forbids the present state
   */
  #findNeeds(state: number, firstReturn: number, stamp: number): boolean {
    const { requires, forbids } = this.#values as Demands;
    const needs = this.#stampOfNeed;
    const found = this.#needsFound;
    let count = 0;
    let isLeaving = false;
    for (let word = 0; word < this.#open.length; word++) {
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        const required = requires[operation] as number;
        if (required !== NONE && needs[required] !== stamp) {
          needs[required] = stamp;
          found[count++] = required;
        }
        if (forbids[operation] === state) isLeaving = true;
      }
    }
    const crashed = this.#crashed;
    while (count > 0 && crashed.runs > 0) {
      const needed = found[--count] as number;
      for (let run = crashed.firstProducer(needed); run !== NONE; run = crashed.nextProducer(run)) {
        const operation = crashed.next(run, firstReturn);
        const required = operation === NONE ? NONE : (requires[operation] as number);
        if (required === NONE || needs[required] === stamp) continue;
        needs[required] = stamp;
        found[count++] = required;
      }
    }
    return isLeaving;
  }

  /** The state that the next operations to return need; NONE if it is the present one. */
  #nextRequired(state: number): number {
    const { requires } = this.#values as Demands;
    const end = Math.min(this.#events.length, this.#position + LOOK_AHEAD_EVENTS);
    for (let at = this.#position + 1; at < end; at++) {
      const event = this.#events[at] as number;
      if ((event & 1) === 0) continue;
      const operation = event >>> 1;
      const required = requires[operation] as number;
      if (required === NONE || !this.#isLeft(operation)) continue;
      return required === state ? NONE : required;
    }
    return NONE;
  }

  /** Whether an operation that returns later is not yet in the order. */
  #isLeft(operation: number): boolean {
    const { invoke, return: returns } = this.#problem;
    const blocked = (this.#events[this.#position] as number) >>> 1;
    if ((invoke[operation] as number) > (returns[blocked] as number)) return true;
    const slot = this.#slotOf[operation] as number;
    return ((this.#open[slot >>> 5] as number) & (1 << (slot & 31))) !== 0;
  }

  #fits(state: number, operation: number): boolean {
    const values = this.#values;
    if (values === undefined) return this.#problem.transition(state, operation) !== NONE;
    const required = values.requires[operation] as number;
    return (required === NONE || required === state) && values.forbids[operation] !== state;
  }

  /** Whether it writes whatever the state is. Only for problems whose effects ignore the state. */
  #isPlain(operation: number): boolean {
    const { requires, produces } = this.#values as Demands;
    return requires[operation] === NONE && produces[operation] !== NONE;
  }

  #isPlainOf(operation: number, state: number): boolean {
    const { requires, produces } = this.#values as Demands;
    return produces[operation] === state && requires[operation] === NONE;
  }

  #isFresh(operation: number): boolean {
    const slot = this.#slotOf[operation] as number;
    return ((this.#fresh[slot >>> 5] as number) & (1 << (slot & 31))) !== 0;
  }

  #hasFresh(): boolean {
    for (let word = 0; word < this.#fresh.length; word++) {
      if (this.#fresh[word] !== 0) return true;
    }
    return false;
  }

  /**
   * Detects steps that lead nowhere. True if the step leaves a state that unplaced completed
   * operations require, and nothing that is left can produce that state again.
   */
  #isDeadEnd(state: number, operation: number): boolean {
    const { produces, requires } = this.#values as Demands;
    if (produces[operation] === state) return false;
    const isOwn = operation < this.#problem.completed && requires[operation] === state;
    const demand = (this.#demand[state] as number) - (isOwn ? 1 : 0);
    return demand > 0 && this.#supply[state] === 0;
  }

  /**
   * True if a write must not be left out: its value is required, and no other write can make it.
   */
  #isLastSupply(state: number, operation: number): boolean {
    const made = (this.#values as Demands).produces[operation] as number;
    return made !== state && this.#demand[made] !== 0 && this.#supply[made] === 1;
  }

  /**
   * False for a crashed operation that can be left out: nobody requires the state that it produces,
   * and either it changes nothing or nobody forbids the state before it.
   */
  #isUseful(state: number, operation: number): boolean {
    const values = this.#values;
    if (values === undefined) return true;
    const made = values.produces[operation] as number;
    if (made === state) return false;
    return (
      this.#demand[made] !== 0 || values.crashedDemand[made] !== 0 || this.#forbidden[state] !== 0
    );
  }

  /** A completed operation that requires a state which nothing produces; NONE without any. */
  #findOrphan(): number {
    const { completed, initial } = this.#problem;
    const values = this.#values;
    if (values === undefined) return NONE;
    for (let i = 0; i < completed; i++) {
      const required = values.requires[i] as number;
      if (required !== NONE && required !== initial && this.#supply[required] === 0) return i;
    }
    return NONE;
  }

  #considerUnlessDead(state: number, operation: number, stamp: number): void {
    if (!this.#isDeadEnd(state, operation)) this.#consider(operation, stamp);
  }

  /** Adds a step to try. Of interchangeable operations only the one that returns first stays. */
  #consider(operation: number, stamp: number): void {
    const { classOf, return: returns } = this.#problem;
    const itsClass = classOf[operation] as number;
    const at =
      this.#stampOfClass[itsClass] === stamp ? (this.#bestOfClass[itsClass] as number) : NONE;
    if (at === NONE) {
      this.#stampOfClass[itsClass] = stamp;
      this.#bestOfClass[itsClass] = this.#candidatesLength;
      this.#push(operation);
    } else if (
      (returns[operation] as number) < (returns[this.#candidates[at] as number] as number)
    ) {
      this.#candidates[at] = operation;
    }
  }

  /** Tries no operation of this class, not even a crashed one. */
  #dismiss(itsClass: number, stamp: number): void {
    if (this.#stampOfClass[itsClass] === stamp) return;
    this.#stampOfClass[itsClass] = stamp;
    this.#bestOfClass[itsClass] = NONE;
  }

  #push(operation: number): void {
    if (this.#candidatesLength === this.#candidates.length) {
      this.#candidates = enlarged(this.#candidates);
    }
    this.#candidates[this.#candidatesLength++] = operation;
  }

  /** Mostly an insertion sort, because there are few candidates. */
  #sortByReturn(begin: number): void {
    const { return: returns } = this.#problem;
    const items = this.#candidates;
    if (this.#candidatesLength - begin > INSERTION_SORT_MAX) {
      const many = items.subarray(begin, this.#candidatesLength);
      many.sort((a, b) => (returns[a] as number) - (returns[b] as number));
      this.#work += 16 * many.length;
      return;
    }
    for (let i = begin + 1; i < this.#candidatesLength; i++) {
      const item = items[i] as number;
      let j = i - 1;
      while (j >= begin && (returns[items[j] as number] as number) > (returns[item] as number)) {
        items[j + 1] = items[j] as number;
        j--;
      }
      items[j + 1] = item;
    }
  }

  /** Puts a pending or a crashed operation next in the order. */
  #place(operation: number): void {
    this.#record(operation, operation);
    if (this.#isAbsorbing && this.#isPlain(operation)) this.#fresh.fill(0);
    if (operation < this.#problem.completed) {
      this.#close(operation);
      return;
    }
    this.#crashed.take(operation);
  }

  /** Lets a pending write return before it has a place in the order. `arrange` finds one later. */
  #leaveOut(operation: number): void {
    this.#record(operation, ~operation);
    this.#close(operation);
  }

  #close(operation: number): void {
    const slot = this.#slotOf[operation] as number;
    const mask = ~(1 << (slot & 31));
    this.#open[slot >>> 5] = (this.#open[slot >>> 5] as number) & mask;
    this.#fresh[slot >>> 5] = (this.#fresh[slot >>> 5] as number) & mask;
  }

  #record(operation: number, entry: number): void {
    if (this.#trailLength === this.#trail.length) {
      // If uses of crashed operations are not counted exactly, one may come several times.
      this.#trail = enlarged(this.#trail);
      this.#deepest = enlarged(this.#deepest);
    }
    this.#trail[this.#trailLength++] = entry;
    const isCompleted = operation < this.#problem.completed;
    if (isCompleted) this.#left--;
    // If their uses are not counted exactly, crashed operations are never used up.
    if (isCompleted || this.#crashed.isExact) this.#count(operation, -1);
  }

  #pushFrame(state: number, candidatesBegin: number): void {
    const at = this.#depth++ * this.#stride;
    if (at === this.#frames.length) {
      this.#frames = enlarged(this.#frames);
    }
    const frames = this.#frames;
    frames[at + POSITION] = this.#position;
    frames[at + STATE] = state;
    frames[at + TRAIL] = this.#trailLength;
    frames[at + CANDIDATE] = candidatesBegin;
    frames[at + CANDIDATES_BEGIN] = candidatesBegin;
    frames[at + CANDIDATES_END] = this.#candidatesLength;
    const words = this.#open.length;
    for (let word = 0; word < words; word++) {
      frames[at + FRAME + word] = this.#open[word] as number;
      frames[at + FRAME + words + word] = this.#fresh[word] as number;
    }
  }

  /** Returns to an earlier configuration, to try another step from there. */
  #restore(at: number): void {
    const frames = this.#frames;
    const position = frames[at + POSITION] as number;
    while (this.#position > position) {
      const event = this.#events[--this.#position] as number;
      const slot = this.#slotOf[event >>> 1] as number;
      // Before its completion, the operation was pending and had its slot.
      if ((event & 1) === 1) this.#occupy(slot, event >>> 1);
      else this.#vacate(slot);
    }
    this.#undo(frames[at + TRAIL] as number);
    const words = this.#open.length;
    for (let word = 0; word < words; word++) {
      this.#open[word] = frames[at + FRAME + word] as number;
      this.#fresh[word] = frames[at + FRAME + words + word] as number;
    }
  }

  #undo(trailLength: number): void {
    const { completed } = this.#problem;
    while (this.#trailLength > trailLength) {
      const entry = this.#trail[--this.#trailLength] as number;
      const operation = entry < 0 ? ~entry : entry;
      const isCompleted = operation < completed;
      if (isCompleted) this.#left++;
      else this.#crashed.giveBack(operation);
      if (isCompleted || this.#crashed.isExact) this.#count(operation, 1);
    }
    if (trailLength < this.#unchanged) this.#unchanged = trailLength;
  }

  /** Counts an operation as left to place (1), or no longer (-1). */
  #count(operation: number, change: 1 | -1): void {
    const values = this.#values;
    if (values === undefined) return;
    const produced = values.produces[operation] as number;
    if (produced !== NONE) this.#supply[produced] = (this.#supply[produced] as number) + change;
    if (operation >= this.#problem.completed) return;
    const required = values.requires[operation] as number;
    if (required !== NONE) this.#demand[required] = (this.#demand[required] as number) + change;
    const forbids = values.forbids[operation] as number;
    if (forbids !== NONE) this.#forbidden[forbids] = (this.#forbidden[forbids] as number) + change;
  }

  #recordEnd(state: number): void {
    if (this.#ends.size >= ENDS_MAX || this.#ends.has(state)) return;
    if (this.#position !== this.#events.length - 1) return;
    this.#ends.set(state, [...arrange(this.#problem, this.#trail.subarray(0, this.#trailLength))]);
  }

  #recordProgress(blocked: number): void {
    const difference = this.#position - this.#blockedAt;
    if (difference < 0 || (difference === 0 && this.#trailLength <= this.#deepestLength)) return;
    this.#blocked = blocked;
    this.#blockedAt = this.#position;
    for (let i = this.#unchanged; i < this.#trailLength; i++) {
      this.#deepest[i] = this.#trail[i] as number;
    }
    this.#deepestLength = this.#trailLength;
    this.#unchanged = this.#trailLength;
  }

  /** When states need too much memory: forgets all states that are not on the present path. */
  #forgetStates(): void {
    const { space } = this.#problem;
    if (space === undefined || space.bytes <= this.#spaceBytesMax) return;
    const live = new Int32Array(this.#depth);
    for (let i = 0; i < live.length; i++) {
      live[i] = this.#frames[i * this.#stride + STATE] as number;
    }
    space.forgetAllBut(live);
    for (let i = 0; i < live.length; i++) {
      this.#frames[i * this.#stride + STATE] = live[i] as number;
    }
    this.#memo.clear();
    this.#ends.clear();
    // Raise the limit if states on the path need most of it, or this would run again at once.
    this.#spaceBytesMax = Math.max(this.#memoryBytesMax / 4, 2 * space.bytes);
  }

  /** Memory that does not depend on the number of remembered configurations, in bytes. */
  #fixedBytes(): number {
    const perOperation = 4 * (4 + 1 + 2) + 1;
    return perOperation * this.#problem.size + 4 * (this.#frames.length + this.#candidates.length);
  }
}

function enlarged(array: Int32Array): Int32Array {
  const larger = new Int32Array(2 * array.length);
  larger.set(array);
  return larger;
}

/** A slice ends early if its steps take more work, or visit larger states, than this on average. */
const WORK_PER_STEP = 500;
const STATE_BYTES_PER_STEP = 32_000;
/** The work allowed for the first step, which the constructor takes. */
const WORK_AT_FIRST = 1_000_000;
/** States of this size never end a step, whatever the memory limit is. */
const STATE_BYTES_ALWAYS = 2 ** 24;
const INSERTION_SORT_MAX = 256;

/** The most orders with different last states that are kept as evidence. */
export const ENDS_MAX = 8;

/** How many events `#nextRequired` looks at: about as many as operations are pending. */
const LOOK_AHEAD_EVENTS = 24;

// What the numbers in a frame mean, by index.
const POSITION = 0;
const STATE = 1;
const TRAIL = 2;
const CANDIDATE = 3;
const CANDIDATES_BEGIN = 4;
const CANDIDATES_END = 5;
const FRAME = 6;
