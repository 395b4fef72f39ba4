/** The current search configuration, without its position and state. The lengths are fixed. */
export interface SearchConfiguration {
  /** Two configurations are comparable only if their keys are equal. */
  readonly key: Int32Array;
  /** A bit set of constraints. Each set bit makes a legal continuation harder to find. */
  readonly constraints: Int32Array;
  /** The packed counts of used crashed operations. Higher counts leave fewer continuations. */
  readonly used: Int32Array;
  /** The guard bits of `used`, one above each packed count. */
  readonly guards: Int32Array;
}

/**
 * Lowe's memoization cache: stores the configurations that led to no legal order, so that the
 * search does not revisit them. An entry consists of a position in the history up to which all
 * operations are linearized, a state, and the fields of `SearchConfiguration`.
 *
 * Of two configurations with the same position, state and key, one *dominates* the other if its
 * constraints are a subset of the other's and it has used at most as many crashed operations of
 * each kind. Every legal continuation of the dominated configuration is then legal for the
 * dominating one. So a dominated configuration counts as visited, and a new configuration replaces
 * an entry that it dominates.
 *
 * Entries are compared in full, never by hash alone, because a false match could give a wrong
 * verdict. Evicting an entry only costs time, so memory is bounded by keeping two generations. A
 * hit in the old generation is copied to the young one. When the young generation is full, the old
 * one is cleared and the two swap roles.
 */
export class ConfigurationCache {
  readonly #current: SearchConfiguration;
  readonly #bytesMax: number;
  readonly #key: number;
  readonly #constraintWords: number;
  readonly #used: number;
  /** The size of an entry in words: `[next, hash, position, state, …key, …constraints, …used]`. */
  readonly #stride: number;
  #young: CacheGenerationHashTable;
  #old: CacheGenerationHashTable;
  #evicted = 0;
  #compared = 0;

  /** @param bytesMax - the limit for both generations together. A few entries are always kept. */
  constructor(configuration: SearchConfiguration, bytesMax: number) {
    this.#current = configuration;
    this.#key = configuration.key.length;
    this.#constraintWords = configuration.constraints.length;
    this.#used = configuration.used.length;
    this.#stride = ENTRY_HEADER_WORDS + this.#key + this.#constraintWords + this.#used;
    this.#bytesMax = Math.min(bytesMax, CACHE_BYTES_MAX);
    this.#young = new CacheGenerationHashTable(this.#stride);
    this.#old = new CacheGenerationHashTable(this.#stride);
  }

  get bytes(): number {
    return this.#young.bytes + this.#old.bytes;
  }

  /** The number of entries evicted to save memory. */
  get evictedCount(): number {
    return this.#evicted;
  }

  /** Adds the current configuration. Returns false if an entry already equals or dominates it. */
  addUnlessDominated(position: number, state: number): boolean {
    const hash = this.#hashConfiguration(position, state);
    const found = this.#findDominatingEntry(this.#young, hash, position, state);
    if (found > 0) return false;
    const old =
      this.#old.entries === 0 ? 0 : this.#findDominatingEntry(this.#old, hash, position, state);
    if (old > 0) {
      const from = this.#old.arena;
      const at = this.#allocateEntry(hash);
      const { arena } = this.#young;
      for (let i = 1; i < this.#stride; i++) arena[at + i] = from[old + i] as number;
      return false;
    }
    const at = found < 0 ? -found : this.#allocateEntry(hash);
    const { arena } = this.#young;
    const { key, constraints, used } = this.#current;
    arena[at + 1] = hash;
    arena[at + 2] = position;
    arena[at + 3] = state;
    let word = at + ENTRY_HEADER_WORDS;
    for (let i = 0; i < this.#key; i++) arena[word++] = key[i] as number;
    for (let i = 0; i < this.#constraintWords; i++) arena[word++] = constraints[i] as number;
    for (let i = 0; i < this.#used; i++) arena[word++] = used[i] as number;
    return true;
  }

  /** Returns an upper bound on the number of words compared since the last call. */
  takeComparedWordCount(): number {
    const work = this.#compared * this.#stride;
    this.#compared = 0;
    return work;
  }

  clear(): void {
    this.#evicted += this.#young.entries + this.#old.entries;
    this.#young.clear();
    this.#old.clear();
  }

  /**
   * Returns the offset of an entry that equals or dominates the current configuration, or else the
   * negated offset of an entry that the configuration dominates, or else 0.
   */
  #findDominatingEntry(
    generation: CacheGenerationHashTable,
    hash: number,
    position: number,
    state: number,
  ): number {
    const { arena } = generation;
    let dominated = 0;
    let at = generation.bucketHead(hash);
    for (; at !== 0; at = arena[at] as number) {
      if (arena[at + 1] !== hash || arena[at + 2] !== position || arena[at + 3] !== state) continue;
      this.#compared++;
      const order = this.#compareDominance(arena, at + ENTRY_HEADER_WORDS);
      if (order > 0) return at;
      if (order < 0) dominated = -at;
    }
    return dominated;
  }

  /** Returns 1 if the entry equals or dominates the configuration, -1 if vice versa, else 0. */
  #compareDominance(arena: Int32Array, entry: number): number {
    const { key, constraints, used, guards } = this.#current;
    let at = entry;
    for (let i = 0; i < this.#key; i++) if (arena[at++] !== key[i]) return 0;
    let isBetter = true;
    let isWorse = true;
    for (let i = 0; i < this.#constraintWords; i++) {
      const stored = arena[at++] as number;
      const current = constraints[i] as number;
      if ((stored & ~current) !== 0) isBetter = false;
      if ((current & ~stored) !== 0) isWorse = false;
    }
    if (!isBetter && !isWorse) return 0;
    for (let i = 0; i < this.#used; i++) {
      const stored = arena[at++] as number;
      const current = used[i] as number;
      const guard = guards[i] as number;
      if (!arePackedCountsAtMost(stored, current, guard)) isBetter = false;
      if (!arePackedCountsAtMost(current, stored, guard)) isWorse = false;
    }
    return isBetter ? 1 : isWorse ? -1 : 0;
  }

  #hashConfiguration(position: number, state: number): number {
    const { key } = this.#current;
    let hash = Math.imul(state ^ 0x9e3779b9, 0x85ebca6b) ^ Math.imul(position + 1, 0xc2b2ae35);
    for (let i = 0; i < this.#key; i++) {
      hash = Math.imul(hash ^ (key[i] as number), 0x01000193);
      hash ^= hash >>> 15;
    }
    hash = Math.imul(hash ^ (hash >>> 13), 0x5bd1e995);
    return hash ^ (hash >>> 15);
  }

  /** Allocates an entry in the young generation and links it into its hash bucket. */
  #allocateEntry(hash: number): number {
    if (this.#young.isFull) {
      // While an array grows, both the old and the new copy occupy memory.
      const { bytes, bytesAfterGrowth } = this.#young;
      if (
        this.#old.bytes + bytes + bytesAfterGrowth <= this.#bytesMax &&
        bytesAfterGrowth <= GENERATION_BYTES_MAX
      ) {
        this.#young.grow();
      } else {
        this.#evicted += this.#old.entries;
        [this.#young, this.#old] = [this.#old, this.#young];
        this.#young.clear();
      }
    }
    return this.#young.insertEmptyEntry(hash);
  }
}

const ENTRY_HEADER_WORDS = 4;
/** The maximum size of a generation in bytes. Offsets into a larger array would exceed 32 bits. */
const GENERATION_BYTES_MAX = 0x7fff_ffff;
const CACHE_BYTES_MAX = 4 * GENERATION_BYTES_MAX;
const INITIAL_CAPACITY = 16;

/** A chained hash table whose entries are stored in one array. */
class CacheGenerationHashTable {
  readonly #stride: number;
  arena: Int32Array;
  entries = 0;
  #capacity = INITIAL_CAPACITY;
  #table: Int32Array;

  constructor(stride: number) {
    this.#stride = stride;
    // Offset 0 stands for "no entry", so the first entry starts at `stride`.
    this.arena = new Int32Array((this.#capacity + 1) * stride);
    this.#table = new Int32Array(this.#capacity);
  }

  get bytes(): number {
    return (this.arena.length + this.#table.length) * 4;
  }

  get bytesAfterGrowth(): number {
    return ((2 * this.#capacity + 1) * this.#stride + 2 * this.#capacity) * 4;
  }

  get isFull(): boolean {
    return this.entries === this.#capacity;
  }

  bucketHead(hash: number): number {
    return this.#table[hash & (this.#capacity - 1)] as number;
  }

  insertEmptyEntry(hash: number): number {
    const at = ++this.entries * this.#stride;
    const slot = hash & (this.#capacity - 1);
    this.arena[at] = this.#table[slot] as number;
    this.#table[slot] = at;
    return at;
  }

  clear(): void {
    this.#table.fill(0);
    this.entries = 0;
  }

  grow(): void {
    this.#capacity *= 2;
    const larger = new Int32Array((this.#capacity + 1) * this.#stride);
    larger.set(this.arena);
    this.arena = larger;
    this.#table = new Int32Array(this.#capacity);
    const mask = this.#capacity - 1;
    for (let entry = 1; entry <= this.entries; entry++) {
      const at = entry * this.#stride;
      const slot = (larger[at + 1] as number) & mask;
      larger[at] = this.#table[slot] as number;
      this.#table[slot] = at;
    }
  }
}

/**
 * Returns true if each packed number in `a` is at most the corresponding number in `b`. Each number
 * has a zero guard bit above it. The guard is set in `b` before subtracting, and stays set iff the
 * subtraction did not borrow.
 */
export function arePackedCountsAtMost(a: number, b: number, guards: number): boolean {
  return ((((b | guards) - a) | 0) & guards) === guards;
}

/** The layout of several small counters in an array of 32-bit words. */
export interface PackedCounterLayout {
  readonly wordCount: number;
  readonly wordOf: Int32Array;
  /** The amount to add to a counter's word to increment the counter. */
  readonly increments: Int32Array;
  readonly guards: Int32Array;
}

/** @param maxima - the maximum value of each counter */
export function computePackedCounterLayout(maxima: readonly number[]): PackedCounterLayout {
  const wordOf = new Int32Array(maxima.length);
  const increments = new Int32Array(maxima.length);
  const guards: number[] = [];
  let free = 0;
  for (const [i, maximum] of maxima.entries()) {
    const bits = 33 - Math.clz32(maximum);
    if (free < bits) {
      guards.push(0);
      free = 32;
    }
    const word = guards.length - 1;
    wordOf[i] = word;
    increments[i] = 1 << (32 - free);
    guards[word] = (guards[word] ?? 0) | (1 << (32 - free + bits - 1));
    free -= bits;
  }
  return { wordCount: guards.length, wordOf, increments, guards: Int32Array.from(guards) };
}
