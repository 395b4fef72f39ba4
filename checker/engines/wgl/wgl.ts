import type { UnknownReason } from '../../verdict.ts';
import type { CounterCeilings } from './ceilings.ts';
import { CrashedOperationCounter } from './crashed.ts';
import { ConfigurationCache } from './memo.ts';
import { STATE_BYTES_ALWAYS_ALLOWED } from '../metered-model.ts';
import { NONE } from '../numbering.ts';
import type { StateEffects, SearchProblem } from './problem.ts';
import { trailToLinearization, layOutEvents, findObservableWrites } from './event-layout.ts';

export type SearchResult =
  /** `order` is a legal order of all completed operations and the crashed ones that they need. */
  | { readonly type: 'linearizable'; readonly order: Int32Array }
  | { readonly type: 'not-linearizable' }
  /** Under relaxed counting only: the order found overuses these runs of crashed operations. */
  | { readonly type: 'overused'; readonly runs: readonly number[] }
  | { readonly type: 'unknown'; readonly reason: UnknownReason };

export interface SearchOptions {
  /**
   * Enables the pruning rules for operations whose effect does not depend on the state (default
   * true). Pruning refutes faster, but gives less information about where the history fails.
   */
  readonly isLookingAhead?: boolean;
  /** Enables relaxed counting of crashed operations, see the pools of `CrashedOperationCounter`. */
  readonly pools?: Int32Array;
  /** The memory limit in bytes, enforced as far as cache eviction allows. Default 512 MiB. */
  readonly memoryBytesMax?: number;
  /** Skips the configurations that a declared counter rules out. */
  readonly ceilings?: CounterCeilings | undefined;
}

/**
 * A depth-first search for a linearization (Wing & Gong 1993) that caches visited configurations
 * (Lowe 2017). To *place* an operation is to append it to the order.
 *
 * A configuration consists of:
 *
 * - a *position* in the events: the completion of an unplaced operation, such that all operations
 *   that completed earlier are placed;
 * - the *open* operations: those that are pending at the position and unplaced;
 * - the state of the object;
 * - the number of used crashed operations of each kind.
 *
 * Operations invoked after the position cannot precede the one that completes there. So a
 * configuration describes the past completely, with one bit per client. A configuration is *alive*
 * if some legal order places all remaining operations.
 *
 * Each of the following reductions skips steps but preserves completeness: from an alive
 * configuration, at least one step that is tried leads to another alive configuration.
 *
 * - *Eager reads*: a read-only operation is placed as soon as it is legal. Moving it to the front
 *   of a legal continuation changes no state, because the object is deterministic.
 * - *Commuting operations*: if an open operation commutes with all overlapping operations, no other
 *   step is tried. In a legal continuation it may follow some of them, and it can be swapped with
 *   those one by one without any effect.
 * - *Symmetry*: of interchangeable candidates, only the one that returns first is tried, and
 *   crashed ones come last. Suppose that a continuation begins with `b` and places `a` of the same
 *   class later (or never, if `a` crashed). Swap them. `a` may be placed now. `b` may take the
 *   position of `a`, because no operation invoked after `b` returned can precede `a`, which returns
 *   earlier.
 *
 * More reductions apply if no operation's effect depends on the state. A write is *blind* if it
 * requires no state, unlike a CAS. A pending blind write is *fresh* if, since its invocation, no
 * blind write was placed and the state never equalled its value. A blind write that is not fresh
 * may be omitted from the remaining operations: it can take effect unobserved directly before that
 * other write, or in that state, and `trailToLinearization` inserts it there. From here on, *alive* means
 * that some legal order places all remaining operations, except possibly some writes that are not
 * fresh.
 *
 * - *Useful writes*: the only blind writes tried are the one at the position, those whose value an
 *   open operation requires, and all of them if an open operation forbids the current state. Let a
 *   legal continuation begin with another write `w`, and let `m` be its next mutation. The
 *   operations between them, and `m`, come no later than the operation at the position, so they are
 *   open now. None of them requires the value of `w` or forbids the current state, so they are
 *   legal without `w` too. Hence `m` is a blind write rather than a CAS, and `w` can take effect
 *   unobserved directly before it. So the continuation without `w` begins with a step that is
 *   tried, or with another write like `w`. Placing `m` allows `w` to be omitted. (`m` always
 *   exists: otherwise the operation at the position would be among those in between, and would be
 *   legal now.)
 * - *Useful crashed operations*: the same holds for crashed blind writes, and for a crashed CAS
 *   whose value no operation requires. Without it, the rest of the continuation is legal from the
 *   previous state.
 * - *Unobserved return*: a blind write at the position that is not fresh may be omitted. No other
 *   step is tried if no operation can observe its value, whether open or invoked later
 *   (`findObservableWrites`). If it writes the current state, it is placed instead, which costs
 *   nothing and ends the freshness of other writes.
 * - *Lookahead*: steps after which some operation could never be placed are skipped, see
 *   `#isDeadEnd`.
 *
 * The search runs in slices, so that the caller can check the clock, run other tasks, or give up.
 */
export class WglSearch {
  readonly #problem: SearchProblem;
  /** Undefined if the effect of some operation depends on the state. */
  readonly #values: StateEffects | undefined;
  /** Whether blind writes may return without being placed, see *Unobserved return* above. */
  readonly #mayOmitWrites: boolean;
  readonly #ceilings: CounterCeilings | undefined;
  readonly #memo: ConfigurationCache;
  readonly #memoryBytesMax: number;
  #spaceBytesMax: number;
  #nextMemoryCheck = 0;

  readonly #events: Int32Array;
  readonly #slotOf: Int32Array;
  readonly #isVisible: Uint8Array;

  // The current configuration.
  #position = 0;
  readonly #open: Int32Array;
  readonly #fresh: Int32Array;
  readonly #crashed: CrashedOperationCounter;
  /** Bit sets of the pending reads and the pending blind writes. */
  readonly #reads: Int32Array;
  readonly #writes: Int32Array;
  readonly #key: Int32Array;
  readonly #constraints: Int32Array;
  /** The pending operation that each bit of the bit sets stands for. Stale where the bit is 0. */
  readonly #occupant: Int32Array;
  /** The operations placed so far, in order. `~w` is a write `w` that returned unobserved. */
  #trail: Int32Array;
  #trailLength = 0;
  /** The number of completed operations that are not placed yet. */
  #unplacedCount: number;
  /**
   * For each state, the number of unplaced operations: completed ones that require it, completed
   * ones that forbid it, and all that produce it.
   */
  readonly #demand: Int32Array;
  readonly #forbidden: Int32Array;
  readonly #supply: Int32Array;

  // A stack with one frame per configuration on the current path: `[position, state, trail length,
  // next candidate, candidates begin, candidates end, …open, …fresh]`. The candidates of all frames
  // are on a separate stack.
  #frames: Int32Array;
  readonly #stride: number;
  #depth = 0;
  #candidates: Int32Array = new Int32Array(256);
  #candidatesLength = 0;
  readonly #bestOfClass: Int32Array;
  readonly #stampOfClass: Int32Array;
  readonly #stampOfNeed: Int32Array;
  /** The worklist of states whose producers `#markRequiredStates` has yet to examine. */
  readonly #needsFound: Int32Array;
  #stamp = 0;

  #result: SearchResult | undefined;
  #unsatisfiable: number | undefined;
  #steps = 0;
  /**
   * The number of operations examined in this slice. Steps are slower with many pending or crashed
   * operations, and such a slice must end early.
   */
  #work = 0;
  #workEnd = FIRST_STEP_EXAMINED_OPS_MAX;
  readonly #workPerStep: number;
  readonly #ends = new Map<number, readonly number[]>();

  // The furthest point that any branch has reached, and the order that led there. The order shares
  // a prefix with the trail, so only the changed suffix is copied.
  #blocked: number = NONE;
  #blockedAt = -1;
  #deepest: Int32Array;
  #deepestLength = 0;
  #unchanged = 0;

  constructor(problem: SearchProblem, options: SearchOptions = {}) {
    const { completed, size, values } = problem;
    this.#problem = problem;
    this.#values = values;
    this.#ceilings = options.ceilings;
    const { isLookingAhead = true } = options;
    this.#mayOmitWrites = isLookingAhead && values !== undefined;
    this.#memoryBytesMax = options.memoryBytesMax ?? 2 ** 29;
    this.#spaceBytesMax = this.#memoryBytesMax / 4;
    const laidOut = layOutEvents(problem);
    this.#events = laidOut.events;
    this.#slotOf = laidOut.slotOf;
    this.#isVisible = findObservableWrites(problem, laidOut);
    const wordCount = (laidOut.slots + 31) >>> 5;
    this.#open = new Int32Array(wordCount);
    this.#fresh = new Int32Array(wordCount);
    this.#occupant = new Int32Array(32 * wordCount);
    this.#crashed = new CrashedOperationCounter(problem, options.pools);
    this.#workPerStep = laidOut.slots + this.#crashed.runs;
    this.#trail = new Int32Array(size);
    this.#deepest = new Int32Array(size);
    this.#unplacedCount = completed;
    const states = values?.states ?? 0;
    this.#demand = new Int32Array(states);
    this.#forbidden = new Int32Array(states);
    this.#supply = new Int32Array(states);
    for (let i = 0; i < size; i++) this.#adjustUnplacedCounts(i, 1);
    this.#stampOfNeed = new Int32Array(states);
    this.#needsFound = new Int32Array(states);
    this.#bestOfClass = new Int32Array(problem.classes);
    this.#stampOfClass = new Int32Array(problem.classes);
    this.#stride = FRAME_HEADER_WORDS + 2 * wordCount;
    this.#frames = new Int32Array(64 * this.#stride);
    const bytes = this.#fixedMemoryBytes();
    const share = problem.space === undefined ? 1 : 1 / 2;
    this.#reads = new Int32Array(wordCount);
    this.#writes = new Int32Array(wordCount);
    this.#key = new Int32Array(wordCount);
    this.#constraints = new Int32Array(this.#mayOmitWrites ? 2 * wordCount : wordCount);
    const { used, guards } = this.#crashed;
    const configuration = { key: this.#key, constraints: this.#constraints, used, guards };
    this.#memo = new ConfigurationCache(configuration, (this.#memoryBytesMax - bytes) * share);
    const unsatisfiable = isLookingAhead ? this.#findUnsatisfiableOp() : NONE;
    if (unsatisfiable === NONE) {
      this.#enterConfiguration(problem.initial);
    } else {
      this.#unsatisfiable = unsatisfiable;
      this.#result = { type: 'not-linearizable' };
    }
  }

  /** The number of configurations visited. */
  get visitedConfigurationCount(): number {
    return this.#steps;
  }

  /** The number of operations and cache words that the last slice examined. */
  get sliceWork(): number {
    return this.#work;
  }

  /** The memory use in bytes. It may exceed the limit if eviction cannot free enough. */
  get bytes(): number {
    return this.#fixedMemoryBytes() + this.#memo.bytes + (this.#problem.space?.bytes ?? 0);
  }

  /** The number of configurations evicted from the cache to save memory. */
  get evictedCount(): number {
    return this.#memo.evictedCount;
  }

  /**
   * Up to `REPORTED_FINAL_STATES_MAX` orders, each ending in a different state, of all completed
   * operations except the last to return, which was illegal after them.
   */
  get sampleOrdersByFinalState(): Iterable<readonly number[]> {
    return this.#ends.values();
  }

  /**
   * The completed operation that no branch of the search got past, and a longest order before it.
   * The order contains every operation that completed earlier.
   */
  get deepestProgress():
    | { readonly blocked: number; readonly order: readonly number[] }
    | undefined {
    if (this.#blocked === NONE) return undefined;
    const trail = this.#deepest.subarray(0, this.#deepestLength);
    return { blocked: this.#blocked, order: [...trailToLinearization(this.#problem, trail)] };
  }

  /** The blocking operation of `deepestProgress`, without the cost of building the order. */
  get blockedOperation(): number | undefined {
    return this.#blocked === NONE ? undefined : this.#blocked;
  }

  /** An operation that requires a never-produced state, which refutes the history at once. */
  get unsatisfiableOp(): number | undefined {
    return this.#unsatisfiable;
  }

  /** Runs about `steps` more steps, or fewer if they are slow. Returns undefined if unfinished. */
  runSteps(steps: number): SearchResult | undefined {
    const { space } = this.#problem;
    const until = this.#steps + steps;
    const bytesEnd = (space?.bytesVisited ?? 0) + steps * STATE_BYTES_PER_STEP_MAX;
    this.#work = 0;
    this.#workEnd = steps * EXAMINED_OPS_PER_STEP_MAX;
    while (this.#result === undefined && this.#steps < until && this.#work < this.#workEnd) {
      if (space !== undefined) {
        if (space.bytesVisited > bytesEnd) break;
        if (space.bytesVisited >= this.#nextMemoryCheck) {
          this.#nextMemoryCheck = space.bytesVisited + STATE_BYTES_PER_MEMORY_CHECK;
          this.#evictStates();
          if (this.#abortIfOutOfMemory()) break;
        }
      }
      if (this.#depth === 0) {
        this.#result = { type: 'not-linearizable' };
        break;
      }
      const frame = (this.#depth - 1) * this.#stride;
      this.#backtrackToFrame(frame);
      const at = this.#frames[frame + FRAME_CANDIDATE_OFFSET] as number;
      if (at === this.#frames[frame + CANDIDATES_END_OFFSET]) {
        this.#candidatesLength = this.#frames[frame + CANDIDATES_START_OFFSET] as number;
        this.#depth--;
        continue;
      }
      this.#frames[frame + FRAME_CANDIDATE_OFFSET] = at + 1;
      const candidate = this.#candidates[at] as number;
      const state = this.#frames[frame + FRAME_STATE_OFFSET] as number;
      if (candidate < 0) {
        this.#omitBlindWrite(~candidate);
        this.#enterConfiguration(state, true);
      } else {
        const next = this.#problem.transition(state, candidate);
        if (next === NONE) continue;
        this.#linearizeOperation(candidate);
        this.#enterConfiguration(next, next === state);
      }
    }
    return this.#result;
  }

  /**
   * Enters a new configuration: places the legal reads, advances to the next completion of an
   * unplaced operation and, unless the configuration is cached, collects the steps to try.
   */
  #enterConfiguration(state: number, isSameState = false): void {
    this.#steps++;
    this.#work += this.#workPerStep;
    if (!isSameState) this.#updateOpenOpsForState(state);
    const blocked = this.#advanceToNextReturn(state);
    if (blocked === NONE) {
      const order = this.#currentOrder();
      const runs = this.#crashed.isExact ? [] : this.#crashed.assignDistinctOperations(order);
      this.#result =
        runs.length === 0 ? { type: 'linearizable', order } : { type: 'overused', runs };
      return;
    }
    if (this.#ceilings?.isExceeded(state, blocked, this.#open, this.#occupant) === true) return;
    this.#computeCacheKey();
    const isNew = this.#memo.addUnlessDominated(this.#position, this.#canonicalState(state));
    this.#work += this.#memo.takeComparedWordCount();
    if (!isNew) return;
    if (this.#unplacedCount === 1) this.#recordFinalState(state);
    this.#recordDeepestPosition(blocked);
    const begin = this.#candidatesLength;
    if (this.#mayOmitWrites) this.#collectUsefulMutations(state, blocked);
    else this.#collectCandidates(state, blocked);
    this.#pushFrame(state, begin);
  }

  /** Places the pending reads that match a new state, and marks its writes as not fresh. */
  #updateOpenOpsForState(state: number): void {
    const { isReadOnly } = this.#problem;
    for (let word = 0; word < this.#open.length; word++) {
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        if (isReadOnly[operation] === 1) {
          if (this.#isLegalInState(state, operation)) this.#linearizeOperation(operation);
        } else if (this.#mayOmitWrites && this.#isBlindWriteOf(operation, state)) {
          this.#fresh[word] = (this.#fresh[word] as number) & ~bit;
        }
      }
    }
  }

  /** Advances to the next completion of an unplaced operation. Returns it, or NONE at the end. */
  #advanceToNextReturn(state: number): number {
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
        if (
          isOpen &&
          !(this.#mayOmitWrites && this.#tryPlaceOrOmitWrite(state, operation, word, bit))
        ) {
          return operation;
        }
        this.#vacateSlot(slot);
        continue;
      }
      this.#occupySlot(slot, operation);
      if (isReadOnly[operation] === 1 && this.#isLegalInState(state, operation)) {
        this.#appendToTrail(operation, operation);
        continue;
      }
      this.#open[word] = (this.#open[word] as number) | bit;
      if (
        this.#mayOmitWrites &&
        this.#isBlindWrite(operation) &&
        !this.#isBlindWriteOf(operation, state)
      ) {
        this.#fresh[word] = (this.#fresh[word] as number) | bit;
      }
    }
    return NONE;
  }

  #occupySlot(slot: number, operation: number): void {
    this.#occupant[slot] = operation;
    const bit = 1 << (slot & 31);
    const word = slot >>> 5;
    if (this.#problem.isReadOnly[operation] === 1) {
      this.#reads[word] = (this.#reads[word] as number) | bit;
    } else if (this.#mayOmitWrites && this.#isBlindWrite(operation)) {
      this.#writes[word] = (this.#writes[word] as number) | bit;
    }
  }

  #vacateSlot(slot: number): void {
    const mask = ~(1 << (slot & 31));
    this.#reads[slot >>> 5] = (this.#reads[slot >>> 5] as number) & mask;
    this.#writes[slot >>> 5] = (this.#writes[slot >>> 5] as number) & mask;
  }

  /**
   * Computes the cache key and the constraint bits. An open read is a constraint: every
   * continuation with it is also legal without it. So is a blind write that is fresh or already
   * placed. An open write that is not fresh dominates both, because it may be placed or omitted.
   * For other mutations, open and placed are incomparable.
   */
  #computeCacheKey(): void {
    const wordCount = this.#open.length;
    for (let word = 0; word < wordCount; word++) {
      const open = this.#open[word] as number;
      const reads = this.#reads[word] as number;
      const writes = this.#writes[word] as number;
      this.#key[word] = open & ~reads & ~writes;
      this.#constraints[word] = (open & reads) | (writes & ~open);
      if (this.#mayOmitWrites) this.#constraints[wordCount + word] = this.#fresh[word] as number;
    }
  }

  /**
   * Avoids a branch when a blind write returns whose value no operation can observe. The write is
   * placed if it writes the current state, and is otherwise omitted, because it can take effect
   * unobserved earlier. Returns false if the search must branch on the write as usual.
   */
  #tryPlaceOrOmitWrite(state: number, operation: number, word: number, bit: number): boolean {
    if (!this.#isBlindWrite(operation) || ((this.#fresh[word] as number) & bit) !== 0) return false;
    if (this.#isVisible[operation] !== 0) return false;
    // Many writes may return in one step, and each examines all open operations.
    this.#work += this.#open.length;
    if (this.#work > this.#workEnd) return false;
    const { requires, forbids, produces } = this.#values as StateEffects;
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
    if (this.#isLastWriterOfValue(state, operation)) return false;
    if (this.#isBlindWriteOf(operation, state)) this.#linearizeOperation(operation);
    else this.#omitBlindWrite(operation);
    return true;
  }

  /**
   * Maps a state to 0 if no remaining operation requires or forbids it, because all such states
   * have the same continuations. The result depends only on which completed operations are placed,
   * since crashed ones always count as remaining. So equal configurations get equal cache keys.
   */
  #canonicalState(state: number): number {
    const values = this.#values;
    if (values === undefined) return state;
    const isKnown =
      this.#demand[state] !== 0 ||
      this.#forbidden[state] !== 0 ||
      values.crashedDemand[state] !== 0;
    return isKnown ? state : 0;
  }

  /** Collects the mutations to try next: one of each class. */
  #collectCandidates(state: number, blocked: number): void {
    // The model computes a successor, and so its legality, only when the search tries it.
    const isOnDemand = this.#values === undefined;
    const { isReadOnly, commutesWithConcurrent, classOf, return: returns } = this.#problem;
    const firstReturn = returns[blocked] as number;
    const stamp = ++this.#stamp;
    const begin = this.#candidatesLength;
    for (let word = 0; word < this.#open.length; word++) {
      let bits = this.#open[word] as number;
      while (bits !== 0) {
        const bit = bits & -bits;
        bits ^= bit;
        const operation = this.#occupant[32 * word + 31 - Math.clz32(bit)] as number;
        if (isReadOnly[operation] === 1) continue;
        const isLegal = isOnDemand || this.#isLegalInState(state, operation);
        if (commutesWithConcurrent?.[operation] === 1) {
          // A commuting operation that is illegal now will never become legal.
          this.#candidatesLength = begin;
          if (isLegal) this.#pushCandidate(operation);
          return;
        }
        if (isLegal) this.#considerCandidate(operation, stamp);
      }
    }
    this.#sortByReturn(begin);
    for (let run = 0; run < this.#crashed.runs; run++) {
      const operation = this.#crashed.nextUnusedOperation(run, firstReturn);
      if (operation === NONE || this.#stampOfClass[classOf[operation] as number] === stamp)
        continue;
      if (
        isOnDemand ||
        (this.#isLegalInState(state, operation) && this.#isCrashedOpUseful(state, operation))
      )
        this.#pushCandidate(operation);
    }
  }

  /** Gives up if the states far exceed the memory limit. */
  #abortIfOutOfMemory(): boolean {
    const bytes = this.#problem.space?.bytes ?? 0;
    if (bytes <= Math.max(this.#memoryBytesMax, STATE_BYTES_ALWAYS_ALLOWED)) return false;
    this.#result = { type: 'unknown', reason: 'memory' };
    return true;
  }

  /** Collects the useful mutations (see the class comment) if no effect depends on the state. */
  #collectUsefulMutations(state: number, blocked: number): void {
    const { classOf, isReadOnly, return: returns } = this.#problem;
    const { requires, produces } = this.#values as StateEffects;
    const firstReturn = returns[blocked] as number;
    const stamp = ++this.#stamp;
    const isLeaving = this.#markRequiredStates(state, firstReturn, stamp);
    const needs = this.#stampOfNeed;
    const hasFresh = this.#hasFreshWrite();
    let begin = this.#candidatesLength;
    const produced = produces[blocked] as number;
    // Placing a write of the current state is better, because it ends the freshness of other
    // writes.
    const mayBeLeftOut =
      this.#isBlindWrite(blocked) &&
      !this.#isFreshWrite(blocked) &&
      !(hasFresh && produced === state) &&
      !this.#isLastWriterOfValue(state, blocked);
    const isLeftOutLast = mayBeLeftOut && this.#nextRequiredState(state) === produced;
    if (mayBeLeftOut && !isLeftOutLast) {
      this.#pushCandidate(~blocked);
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
          if (required === state) this.#considerUnlessDeadEnd(state, operation, stamp);
          continue;
        }
        const next = produces[operation] as number;
        const isUseful =
          next === state
            ? hasFresh && (needs[next] === stamp || operation === blocked)
            : needs[next] === stamp || isLeaving || operation === blocked;
        if (isUseful) this.#considerUnlessDeadEnd(state, operation, stamp);
        else this.#excludeOperationClass(classOf[operation] as number, stamp);
      }
    }
    this.#sortByReturn(begin);
    if (isLeftOutLast) this.#pushCandidate(~blocked);
    for (let run = 0; run < this.#crashed.runs; run++) {
      const operation = this.#crashed.nextUnusedOperation(run, firstReturn);
      if (operation === NONE || this.#stampOfClass[classOf[operation] as number] === stamp)
        continue;
      const next = produces[operation] as number;
      if (!this.#isLegalInState(state, operation)) continue;
      if (
        next === state ? !hasFresh || needs[next] !== stamp : needs[next] !== stamp && !isLeaving
      ) {
        continue;
      }
      if (!this.#isDeadEnd(state, operation)) this.#pushCandidate(operation);
    }
  }

  /**
   * Marks the states that open operations require, and the states that crashed operations need to
   * produce those. Returns true if an open operation forbids the current state.
   */
  #markRequiredStates(state: number, firstReturn: number, stamp: number): boolean {
    const { requires, forbids } = this.#values as StateEffects;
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
      for (
        let run = crashed.firstCasGroupProducing(needed);
        run !== NONE;
        run = crashed.nextCasGroupWithSameState(run)
      ) {
        const operation = crashed.nextUnusedOperation(run, firstReturn);
        const required = operation === NONE ? NONE : (requires[operation] as number);
        if (required === NONE || needs[required] === stamp) continue;
        needs[required] = stamp;
        found[count++] = required;
      }
    }
    return isLeaving;
  }

  /** Returns the state that the next returning operations require, or NONE if it is current. */
  #nextRequiredState(state: number): number {
    const { requires } = this.#values as StateEffects;
    const end = Math.min(this.#events.length, this.#position + LOOKAHEAD_EVENTS_MAX);
    for (let at = this.#position + 1; at < end; at++) {
      const event = this.#events[at] as number;
      if ((event & 1) === 0) continue;
      const operation = event >>> 1;
      const required = requires[operation] as number;
      if (required === NONE || !this.#isUnplaced(operation)) continue;
      return required === state ? NONE : required;
    }
    return NONE;
  }

  /** Returns true if an operation that returns after the position is not placed yet. */
  #isUnplaced(operation: number): boolean {
    const { invoke, return: returns } = this.#problem;
    const blocked = (this.#events[this.#position] as number) >>> 1;
    if ((invoke[operation] as number) > (returns[blocked] as number)) return true;
    const slot = this.#slotOf[operation] as number;
    return ((this.#open[slot >>> 5] as number) & (1 << (slot & 31))) !== 0;
  }

  #isLegalInState(state: number, operation: number): boolean {
    const values = this.#values;
    if (values === undefined) return this.#problem.transition(state, operation) !== NONE;
    const required = values.requires[operation] as number;
    return (required === NONE || required === state) && values.forbids[operation] !== state;
  }

  /** Returns true for an unconditional write. Valid only if no effect depends on the state. */
  #isBlindWrite(operation: number): boolean {
    const { requires, produces } = this.#values as StateEffects;
    return requires[operation] === NONE && produces[operation] !== NONE;
  }

  #isBlindWriteOf(operation: number, state: number): boolean {
    const { requires, produces } = this.#values as StateEffects;
    return produces[operation] === state && requires[operation] === NONE;
  }

  #isFreshWrite(operation: number): boolean {
    const slot = this.#slotOf[operation] as number;
    return ((this.#fresh[slot >>> 5] as number) & (1 << (slot & 31))) !== 0;
  }

  #hasFreshWrite(): boolean {
    for (let word = 0; word < this.#fresh.length; word++) {
      if (this.#fresh[word] !== 0) return true;
    }
    return false;
  }

  /**
   * Returns true if the step leaves a state that unplaced completed operations require and that no
   * remaining operation can produce again.
   */
  #isDeadEnd(state: number, operation: number): boolean {
    const { produces, requires } = this.#values as StateEffects;
    if (produces[operation] === state) return false;
    const isOwn = operation < this.#problem.completed && requires[operation] === state;
    const demand = (this.#demand[state] as number) - (isOwn ? 1 : 0);
    return demand > 0 && this.#supply[state] === 0;
  }

  /** Returns true if a write must not be omitted, as the last producer of a required value. */
  #isLastWriterOfValue(state: number, operation: number): boolean {
    const produced = (this.#values as StateEffects).produces[operation] as number;
    return produced !== state && this.#demand[produced] !== 0 && this.#supply[produced] === 1;
  }

  /**
   * Returns false for a crashed operation that can be omitted: it does not change the state, or no
   * operation requires the new state or forbids the old one.
   */
  #isCrashedOpUseful(state: number, operation: number): boolean {
    const values = this.#values as StateEffects;
    const produced = values.produces[operation] as number;
    if (produced === state) return false;
    return (
      this.#demand[produced] !== 0 ||
      values.crashedDemand[produced] !== 0 ||
      this.#forbidden[state] !== 0
    );
  }

  /** Returns a completed operation that requires a state that is never produced, or NONE. */
  #findUnsatisfiableOp(): number {
    const { completed, initial } = this.#problem;
    const values = this.#values;
    if (values === undefined) return NONE;
    for (let i = 0; i < completed; i++) {
      const required = values.requires[i] as number;
      if (required !== NONE && required !== initial && this.#supply[required] === 0) return i;
    }
    return NONE;
  }

  #considerUnlessDeadEnd(state: number, operation: number, stamp: number): void {
    if (!this.#isDeadEnd(state, operation)) this.#considerCandidate(operation, stamp);
  }

  /** Adds a candidate step. Of interchangeable operations, only the first to return is kept. */
  #considerCandidate(operation: number, stamp: number): void {
    const { classOf, return: returns } = this.#problem;
    const operationClass = classOf[operation] as number;
    const at =
      this.#stampOfClass[operationClass] === stamp
        ? (this.#bestOfClass[operationClass] as number)
        : NONE;
    if (at === NONE) {
      this.#stampOfClass[operationClass] = stamp;
      this.#bestOfClass[operationClass] = this.#candidatesLength;
      this.#pushCandidate(operation);
    } else if (
      (returns[operation] as number) < (returns[this.#candidates[at] as number] as number)
    ) {
      this.#candidates[at] = operation;
    }
  }

  /** Excludes all operations of a class from the candidates, including crashed ones. */
  #excludeOperationClass(operationClass: number, stamp: number): void {
    if (this.#stampOfClass[operationClass] === stamp) return;
    this.#stampOfClass[operationClass] = stamp;
    this.#bestOfClass[operationClass] = NONE;
  }

  #pushCandidate(operation: number): void {
    if (this.#candidatesLength === this.#candidates.length) {
      this.#candidates = doubleCapacity(this.#candidates);
    }
    this.#candidates[this.#candidatesLength++] = operation;
  }

  /** Sorts the candidates by return, normally with an insertion sort because there are few. */
  #sortByReturn(begin: number): void {
    const { return: returns } = this.#problem;
    const items = this.#candidates;
    if (this.#candidatesLength - begin > INSERTION_SORT_SIZE_MAX) {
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

  /** Appends a pending or crashed operation to the order. */
  #linearizeOperation(operation: number): void {
    this.#appendToTrail(operation, operation);
    if (this.#mayOmitWrites && this.#isBlindWrite(operation)) this.#fresh.fill(0);
    if (operation < this.#problem.completed) this.#clearOpenSlot(operation);
    else this.#crashed.adjustUseCount(operation, 1);
  }

  /** Lets a pending write return without being placed. `trailToLinearization` inserts it later. */
  #omitBlindWrite(operation: number): void {
    this.#appendToTrail(operation, ~operation);
    this.#clearOpenSlot(operation);
  }

  #clearOpenSlot(operation: number): void {
    const slot = this.#slotOf[operation] as number;
    const mask = ~(1 << (slot & 31));
    this.#open[slot >>> 5] = (this.#open[slot >>> 5] as number) & mask;
    this.#fresh[slot >>> 5] = (this.#fresh[slot >>> 5] as number) & mask;
  }

  #appendToTrail(operation: number, entry: number): void {
    if (this.#trailLength === this.#trail.length) {
      // Under relaxed counting, a crashed operation may appear several times.
      this.#trail = doubleCapacity(this.#trail);
      this.#deepest = doubleCapacity(this.#deepest);
    }
    this.#trail[this.#trailLength++] = entry;
    const isCompleted = operation < this.#problem.completed;
    if (isCompleted) this.#unplacedCount--;
    // Under relaxed counting, crashed operations are never used up.
    if (isCompleted || this.#crashed.isExact) this.#adjustUnplacedCounts(operation, -1);
  }

  #pushFrame(state: number, candidatesBegin: number): void {
    const at = this.#depth++ * this.#stride;
    if (at === this.#frames.length) this.#frames = doubleCapacity(this.#frames);
    const frames = this.#frames;
    frames[at + FRAME_POSITION_OFFSET] = this.#position;
    frames[at + FRAME_STATE_OFFSET] = state;
    frames[at + FRAME_TRAIL_OFFSET] = this.#trailLength;
    frames[at + FRAME_CANDIDATE_OFFSET] = candidatesBegin;
    frames[at + CANDIDATES_START_OFFSET] = candidatesBegin;
    frames[at + CANDIDATES_END_OFFSET] = this.#candidatesLength;
    const wordCount = this.#open.length;
    for (let word = 0; word < wordCount; word++) {
      frames[at + FRAME_HEADER_WORDS + word] = this.#open[word] as number;
      frames[at + FRAME_HEADER_WORDS + wordCount + word] = this.#fresh[word] as number;
    }
  }

  /** Backtracks to an earlier configuration, to try another step from there. */
  #backtrackToFrame(at: number): void {
    const frames = this.#frames;
    const position = frames[at + FRAME_POSITION_OFFSET] as number;
    while (this.#position > position) {
      const event = this.#events[--this.#position] as number;
      const slot = this.#slotOf[event >>> 1] as number;
      // Before its completion, the operation was pending and occupied its slot.
      if ((event & 1) === 1) this.#occupySlot(slot, event >>> 1);
      else this.#vacateSlot(slot);
    }
    this.#undoTrailTo(frames[at + FRAME_TRAIL_OFFSET] as number);
    const wordCount = this.#open.length;
    for (let word = 0; word < wordCount; word++) {
      this.#open[word] = frames[at + FRAME_HEADER_WORDS + word] as number;
      this.#fresh[word] = frames[at + FRAME_HEADER_WORDS + wordCount + word] as number;
    }
  }

  #undoTrailTo(trailLength: number): void {
    const { completed } = this.#problem;
    while (this.#trailLength > trailLength) {
      const entry = this.#trail[--this.#trailLength] as number;
      const operation = entry < 0 ? ~entry : entry;
      const isCompleted = operation < completed;
      if (isCompleted) this.#unplacedCount++;
      else this.#crashed.adjustUseCount(operation, -1);
      if (isCompleted || this.#crashed.isExact) this.#adjustUnplacedCounts(operation, 1);
    }
    if (trailLength < this.#unchanged) this.#unchanged = trailLength;
  }

  /** Adds an operation to the counts of unplaced operations (1), or removes it (-1). */
  #adjustUnplacedCounts(operation: number, change: 1 | -1): void {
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

  #recordFinalState(state: number): void {
    if (this.#ends.size >= REPORTED_FINAL_STATES_MAX || this.#ends.has(state)) return;
    if (this.#position !== this.#events.length - 1) return;
    this.#ends.set(state, [...this.#currentOrder()]);
  }

  #currentOrder(): Int32Array {
    return trailToLinearization(this.#problem, this.#trail.subarray(0, this.#trailLength));
  }

  #recordDeepestPosition(blocked: number): void {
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

  /** Discards the states that are not on the current path if the states use too much memory. */
  #evictStates(): void {
    const { space } = this.#problem;
    if (space === undefined || space.bytes <= this.#spaceBytesMax) return;
    const live = new Int32Array(this.#depth);
    for (let i = 0; i < live.length; i++) {
      live[i] = this.#frames[i * this.#stride + FRAME_STATE_OFFSET] as number;
    }
    space.retainOnly(live);
    for (let i = 0; i < live.length; i++) {
      this.#frames[i * this.#stride + FRAME_STATE_OFFSET] = live[i] as number;
    }
    this.#memo.clear();
    this.#ends.clear();
    // Raise the limit if the path's own states use most of it, or the next check would evict again.
    this.#spaceBytesMax = Math.max(this.#memoryBytesMax / 4, 2 * space.bytes);
  }

  /** Returns the memory in bytes that does not depend on the size of the cache. */
  #fixedMemoryBytes(): number {
    const perOperation = 4 * (4 + 1 + 2) + 1;
    return perOperation * this.#problem.size + 4 * (this.#frames.length + this.#candidates.length);
  }
}

function doubleCapacity(array: Int32Array): Int32Array {
  const larger = new Int32Array(2 * array.length);
  larger.set(array);
  return larger;
}

/** A slice ends early if its steps average more work, or larger states, than these limits. */
const EXAMINED_OPS_PER_STEP_MAX = 500;
const STATE_BYTES_PER_STEP_MAX = 32_000;
const STATE_BYTES_PER_MEMORY_CHECK = 4_000;
/** The work limit of the first step, which runs in the constructor. */
const FIRST_STEP_EXAMINED_OPS_MAX = 1_000_000;
const INSERTION_SORT_SIZE_MAX = 256;

/** The maximum number of orders with different final states that are kept as evidence. */
const REPORTED_FINAL_STATES_MAX = 8;

/** The number of events that `#nextRequiredState` scans, roughly the number of pending operations. */
const LOOKAHEAD_EVENTS_MAX = 24;

// The offsets of the fields of a stack frame.
const FRAME_POSITION_OFFSET = 0;
const FRAME_STATE_OFFSET = 1;
const FRAME_TRAIL_OFFSET = 2;
const FRAME_CANDIDATE_OFFSET = 3;
const CANDIDATES_START_OFFSET = 4;
const CANDIDATES_END_OFFSET = 5;
const FRAME_HEADER_WORDS = 6;
