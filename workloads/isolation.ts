import type { Json } from '../checker/index.ts';
import { RANGE_MARK } from '../checker/internal.ts';
import type { Invocation } from '../src/contracts/client.ts';
import {
  RANGE_KEYS_MAX,
  STEP_SHARE_SETTINGS,
  WAIT_MS_SETTING,
  type WaitingTransaction,
} from '../src/contracts/transaction-steps.ts';
import type {
  ReadOrWriteEffect,
  Generator,
  KeyEpochs,
  PairRole,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { defined } from '../src/lib/assert.ts';
import { epochKeyName } from '../src/lib/epoch-keys.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { RecentWrites } from './generator/recent-writes.ts';
import { KEY_COUNT_SETTING, READ_SHARE_SETTING } from './keys.ts';
import { settingValue } from './settings.ts';
import { type MicroOp, microOpsOf } from './transactions.ts';

/** Only Maelstrom's workloads offer this setting. etcd and the Raft node accept at most 128 keys. */
export const FINAL_LENGTH_SETTING: WorkloadSetting = {
  name: 'finalLength',
  what: 'the number of keys that each final transaction reads',
  fallback: 32,
  min: 1,
  max: 32,
  isWhole: true,
};

export const WRITES_PER_KEY_SETTING: WorkloadSetting = {
  name: 'keyWrites',
  what: 'the number of writes per key before a new key replaces it',
  fallback: 32,
  min: 1,
  max: 10_000,
  isWhole: true,
  // The first write to a key takes other paths through a store than an update does.
  huntValues: [2, 4, 32],
};

const TXN_LENGTH_SETTING: WorkloadSetting = {
  name: 'length',
  what: 'the maximum number of reads and writes per transaction',
  fallback: 4,
  min: 1,
  max: 32,
  isWhole: true,
};

const FOLLOW_SHARE_SETTING: WorkloadSetting = {
  name: 'followShare',
  what: 'the fraction of transactions that only read keys of a running or just committed write',
  fallback: 0,
  min: 0,
  max: 0.9,
  isOptIn: true,
};

export const OPTIONAL_STEP_SETTINGS: readonly WorkloadSetting[] = [
  ...Object.values(STEP_SHARE_SETTINGS),
  WAIT_MS_SETTING,
];

/** With this many active keys, a hundred open transactions rarely conflict. */
const TXN_KEYS_MAX = 1024;
/** A store may serve a single read by a path of its own, so this share of the following reads has one key. */
const SINGLE_KEY_SHARE = 0.7;
const PAIR_DRAWS_MAX = 64;
/** The longest wait is this many times the shortest one. */
const WAIT_SPREAD = 100;
/**
 * With ranges, the keys of the first epoch count from here. All keys of an epoch then have the same
 * number of digits, and every collation sorts them like their numbers.
 */
const FIRST_RANGE_KEY_INDEX = 10_000_000;

/** One read or write in a transaction. A slot refers to one of the active keys. */
export interface KeyAccess {
  readonly type: 'read' | 'write';
  readonly slot: number;
}

/** The definition of a workload whose transactions are checked by their dependency graph. */
interface IsolationWorkloadSpec extends Pick<
  Workload,
  'name' | 'about' | 'finds' | 'writesSeveralKeys'
> {
  readonly model: 'list-append' | 'rw-transactions';
  readonly settings: readonly WorkloadSetting[];
  /** Draws one transaction. */
  readonly draw: (options: WorkloadOptions, random: SeededRandomGenerator) => readonly KeyAccess[];
}

/** Transactions of random length that read and write random active keys. */
const RANDOM_TXN_WORKLOAD_BASE: Pick<IsolationWorkloadSpec, 'settings' | 'draw'> = {
  settings: [READ_SHARE_SETTING, { ...KEY_COUNT_SETTING, max: TXN_KEYS_MAX }, TXN_LENGTH_SETTING],
  draw: (options, random) =>
    Array.from({ length: random.integer(1, settingValue(options, TXN_LENGTH_SETTING)) }, () => ({
      type: random.float() < settingValue(options, READ_SHARE_SETTING) ? 'read' : 'write',
      slot: random.integer(0, settingValue(options, KEY_COUNT_SETTING) - 1),
    })),
};

/**
 * Creates a workload of multi-key transactions. No value is written twice to a key, so a read
 * identifies the transaction that it saw. Every key of the last epoch is read at the end.
 */
function makeIsolationWorkload({ draw, settings, ...named }: IsolationWorkloadSpec): Workload {
  const writeKind = named.model === 'list-append' ? 'append' : 'w';
  return {
    ...named,
    check: 'dependencies',
    needsListedModel: true,
    functions: ['txn'],
    mutations: ['txn'],
    settings: [
      ...settings,
      WRITES_PER_KEY_SETTING,
      FOLLOW_SHARE_SETTING,
      ...OPTIONAL_STEP_SETTINGS,
    ],
    effects: (_, { value }) => microOpsOf(value).map(effectOfMicroOp),
    finalReadsFor: (key) => [readAllKeysTxn([key])],
    generator(options, random): Generator {
      const keys = new RotatingKeyTxnBuilder(writeKind, options, random);
      let previous: readonly KeyAccess[] = [];
      return {
        next({ pair, process }) {
          const following = pair === undefined ? keys.drawFollowingRead() : undefined;
          if (following !== undefined) return { type: 'invoke', invocation: following };
          previous = drawForRole(() => draw(options, random), pair, previous);
          return { type: 'invoke', invocation: keys.buildTransaction(previous, process) };
        },
        onCompletion: (process, _, { type }) =>
          keys.recentWrites?.recordEnd(process, type === 'ok'),
        finalReads: () => keys.listReads(),
        // Transactions connect the keys, so no key can be checked alone.
        takeFinishedKeys: () => [],
        epochs: keys,
      };
    },
  };
}

/** Draws until a transaction suits its role, so that a pair keeps the shapes of its workload. */
function drawForRole(
  draw: () => readonly KeyAccess[],
  pair: PairRole | undefined,
  previous: readonly KeyAccess[],
): readonly KeyAccess[] {
  if (pair === undefined) return draw();
  const conflicts = ({ type, slot }: KeyAccess): boolean =>
    previous.some((one) => one.slot === slot && (one.type === 'write' || type === 'write'));
  let suitable: readonly KeyAccess[] | undefined;
  for (let i = 0; i < PAIR_DRAWS_MAX; i++) {
    const accesses = draw();
    if (pair.isRace && accesses.every(({ type }) => type === 'read')) continue;
    if (pair.isSecond && !accesses.some(conflicts)) continue;
    if (!pair.isRace || canLoseUpdate(accesses, pair.isSecond ? previous : accesses))
      return accesses;
    suitable ??= accesses;
  }
  // With many keys, a conflict is too rare to be drawn.
  return suitable ?? (pair.isSecond ? previous : draw());
}

/** Whether each reads a key that the other writes. Blind overwrites fit any order, and so hide a race. */
function canLoseUpdate(one: readonly KeyAccess[], other: readonly KeyAccess[]): boolean {
  const readsFrom = (reader: readonly KeyAccess[], writer: readonly KeyAccess[]): boolean =>
    writer.some(
      ({ type, slot }) =>
        type === 'write' && reader.find((access) => access.slot === slot)?.type === 'read',
    );
  return readsFrom(one, other) && readsFrom(other, one);
}

function effectOfMicroOp([kind, key, value]: MicroOp): ReadOrWriteEffect {
  const latest: Json = Array.isArray(value) ? (value.at(-1) ?? null) : value;
  return { type: kind === 'r' ? 'read' : 'wrote', key, value: latest };
}

function readAllKeysTxn(keys: readonly string[]): Invocation {
  return { f: 'txn', value: keys.map((key): MicroOp => ['r', key, null]) };
}

interface ActiveKey {
  /** The position among the keys of its epoch. */
  readonly index: number;
  readonly name: string;
  writes: number;
  accesses: number;
}

/** Maps slots to keys, assigns the written values, and replaces exhausted keys. */
class RotatingKeyTxnBuilder implements KeyEpochs {
  /** Undefined unless some reads follow the writes. */
  readonly recentWrites: RecentWrites | undefined;
  readonly #writeKind: string;
  readonly #options: WorkloadOptions;
  readonly #random: SeededRandomGenerator;
  readonly #bySlot = new Map<number, ActiveKey>();
  /** The number of keys of each epoch that has ended, and of the current one. */
  readonly #endedCounts: number[] = [];
  #count = 0;

  constructor(writeKind: string, options: WorkloadOptions, random: SeededRandomGenerator) {
    this.#writeKind = writeKind;
    this.#random = random;
    this.#options = options;
    const hasFollowers = settingValue(options, FOLLOW_SHARE_SETTING) > 0;
    this.recentWrites = hasFollowers ? new RecentWrites() : undefined;
  }

  /** Returns undefined if the next transaction is an ordinary one. */
  drawFollowingRead(): Invocation | undefined {
    const [random, share] = [this.#random, settingValue(this.#options, FOLLOW_SHARE_SETTING)];
    const written =
      share > 0 && random.float() < share ? this.recentWrites?.pick(random) : undefined;
    if (written === undefined) return undefined;
    const keys = random.shuffle([...new Set(written)]);
    return readAllKeysTxn(random.float() < SINGLE_KEY_SHARE ? keys.slice(0, 1) : keys);
  }

  buildTransaction(accesses: readonly KeyAccess[], process: number): WaitingTransaction {
    // Replace keys first, so that a slot refers to one key throughout a transaction.
    for (const { slot } of accesses) this.#replaceExhaustedKey(slot);
    const steps = accesses.map(({ type, slot }): readonly Json[] => {
      const key = defined(this.#bySlot.get(slot), 'the slot has no active key');
      key.accesses++;
      if (type === 'write') return [[this.#writeKind, key.name, ++key.writes]];
      return this.#drawsStep('range') ? this.#drawRangeAround(key) : [['r', key.name, null]];
    });
    const transaction = { f: 'txn', value: steps.flat() };
    this.recentWrites?.recordStart(
      process,
      microOpsOf(transaction.value).flatMap(([kind, key]) => (kind === 'r' ? [] : key)),
    );
    if (!this.#drawsStep('wait')) return transaction;
    // A step after the wait shows whether the store has kept the snapshot and the locks.
    const before = this.#random.integer(1, Math.max(1, steps.length - this.#random.integer(0, 1)));
    const ms = settingValue(this.#options, WAIT_MS_SETTING) / WAIT_SPREAD ** this.#random.float();
    const afterSteps = steps.slice(0, before).flat().length;
    return { ...transaction, wait: { afterSteps, ms: Math.ceil(ms) } };
  }

  /** Draws no number for a step that is off, so that a seed keeps its transactions. */
  #drawsStep(step: keyof typeof STEP_SHARE_SETTINGS): boolean {
    const share = settingValue(this.#options, STEP_SHARE_SETTINGS[step]);
    return share > 0 && this.#random.float() < share;
  }

  /** The range may also cover retired keys, and keys that other transactions are about to insert. */
  #drawRangeAround({ index }: ActiveKey): readonly Json[] {
    const length = this.#random.integer(2, RANGE_KEYS_MAX);
    const first = Math.max(0, index - this.#random.integer(0, length - 1));
    const epoch = this.#endedCounts.length;
    return Array.from({ length }, (_, i) => [
      'r',
      this.#nameKey(epoch, first + i),
      null,
      RANGE_MARK,
    ]);
  }

  #nameKey(epoch: number, index: number): string {
    const isPadded = epoch === 0 && settingValue(this.#options, STEP_SHARE_SETTINGS.range) > 0;
    return epochKeyName(epoch, isPadded ? FIRST_RANGE_KEY_INDEX + index : index);
  }

  endEpoch(): void {
    this.#endedCounts.push(this.#count);
    this.#count = 0;
    this.#bySlot.clear();
    // No transaction may link two epochs.
    this.recentWrites?.clear();
  }

  /** Reads every key of an epoch, the newest first. The default is the current epoch. */
  listReads(epoch = this.#endedCounts.length): readonly Invocation[] {
    const count = this.#endedCounts[epoch] ?? this.#count;
    const names = Array.from({ length: count }, (_, i) => this.#nameKey(epoch, count - 1 - i));
    const size = settingValue(this.#options, FINAL_LENGTH_SETTING);
    return Array.from({ length: Math.ceil(names.length / size) }, (_, i) =>
      readAllKeysTxn(names.slice(i * size, (i + 1) * size)),
    );
  }

  #replaceExhaustedKey(slot: number): void {
    const { writes = Infinity, accesses = Infinity } = this.#bySlot.get(slot) ?? {};
    const writesMax = settingValue(this.#options, WRITES_PER_KEY_SETTING);
    if (writes < writesMax && accesses < this.#options.keyOps) return;
    const index = this.#count++;
    const name = this.#nameKey(this.#endedCounts.length, index);
    this.#bySlot.set(slot, { index, name, writes: 0, accesses: 0 });
  }
}

/** A read returns an entire list and so reveals the order of all appends to it. */
export const listAppend: Workload = makeIsolationWorkload({
  name: 'list-append',
  writesSeveralKeys: true,
  about: 'transactions that append to several lists and read them',
  finds: 'isolation anomalies: dirty reads, lost updates, read skew, write skew, stale reads',
  model: 'list-append',
  ...RANDOM_TXN_WORKLOAD_BASE,
});

/** A write hides the one before it, so the checker has to infer the order of writes. */
export const rwTransactions: Workload = makeIsolationWorkload({
  name: 'rw-transactions',
  writesSeveralKeys: true,
  about: 'transactions that read and overwrite several registers',
  finds: 'isolation anomalies, mainly lost updates, in stores that cannot append',
  model: 'rw-transactions',
  ...RANDOM_TXN_WORKLOAD_BASE,
});

const KEYS_PER_READ_SETTING: WorkloadSetting = {
  ...KEY_COUNT_SETTING,
  fallback: 4,
  min: 2,
  max: 32,
};

/**
 * Writers append to one key, and readers read all active keys. In a long fork two readers see two
 * writes in opposite orders, which snapshot isolation forbids.
 */
export const longFork: Workload = makeIsolationWorkload({
  name: 'long-fork',
  about: 'transactions that append to one list, and others that read all lists at once',
  finds: 'readers that disagree on the order of independent writes',
  model: 'list-append',
  settings: [READ_SHARE_SETTING, KEYS_PER_READ_SETTING],
  draw(options, random) {
    const length = settingValue(options, KEYS_PER_READ_SETTING);
    const slots = Array.from({ length }, (_, slot) => slot);
    return random.float() < settingValue(options, READ_SHARE_SETTING)
      ? random.shuffle(slots).map((slot) => ({ type: 'read', slot }))
      : [{ type: 'write', slot: random.pick(slots) }];
  },
});

const PAIR_COUNT_SETTING: WorkloadSetting = {
  name: 'pairs',
  what: 'the number of key pairs that are active at a time',
  fallback: 4,
  min: 1,
  max: 128,
  isWhole: true,
};

/**
 * Each transaction reads both keys of a pair and appends to one. In a write skew two of them write
 * different keys and neither sees the other: snapshot isolation allows it, serializability does not.
 */
export const writeSkew: Workload = makeIsolationWorkload({
  name: 'write-skew',
  about: 'transactions that read a pair of lists and append to one of them',
  finds: "two transactions that both commit though neither saw the other's write",
  model: 'list-append',
  settings: [PAIR_COUNT_SETTING],
  draw(options, random) {
    const first = 2 * random.integer(0, settingValue(options, PAIR_COUNT_SETTING) - 1);
    return [
      { type: 'read', slot: first },
      { type: 'read', slot: first + 1 },
      { type: 'write', slot: first + random.integer(0, 1) },
    ];
  },
});
