import { isDeepStrictEqual } from 'node:util';
import { defined } from '../../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import type { RestoredState } from '../../raft/core/core.ts';
import { type Entry, logIndex, nodeId, toTerm } from '../../raft/core/types.ts';
import { Wal, WalDamage, type AtomicWalUpdate } from '../../raft/driver/wal.ts';
import { parseSegmentName } from '../../raft/driver/wal-segments.ts';
import { describeDiskEvent, type DiskEvent } from '../disk/events.ts';
import { flipWalBits } from '../disk/flip.ts';
import { DiskError } from '../disk/disk.ts';
import { DiskFixture } from './disk-fixture.ts';

const WAL_NODE_IDENTITY = { clusterId: 'c', node: nodeId('n1') };
const EMPTY_WAL_STATE: RestoredState = {
  hardState: { term: toTerm(0), votedFor: undefined },
  base: { index: logIndex(0), term: toTerm(0) },
  entries: [],
};

/** The point at which an incarnation crashes. */
type CrashTrigger =
  | { readonly at: 'call'; count: number }
  | { readonly at: 'synced'; count: number }
  | { readonly at: 'time'; readonly ns: number }
  | { readonly at: 'end' };

/** Thrown if the WAL lost durable data or recovered data that was never written. */
class WalDurabilityError extends Error {
  override readonly name = 'WalDurabilityError';
}

/**
 * Runs many incarnations of one WAL on a disk with every kind of fault. `states[k]` is the log
 * content after the first k calls of `persist`. Recovery must find one of these states, and none
 * older than the last that was reported durable or recovered.
 */
export class WalCrashTester {
  readonly fixture: DiskFixture;
  readonly counts: Map<string, number> = new Map();
  readonly #random: SeededRandomGenerator;
  readonly #segmentBytesMax: number;
  #states: RestoredState[] = [EMPTY_WAL_STATE];
  #durable = 0;
  #incarnation = 0;
  #isDown = true;
  #crashed = Promise.withResolvers<void>();
  #crash: CrashTrigger = { at: 'end' };
  /** The current stage of the process, for counting where it crashes. */
  #stage: 'recovery' | 'work' = 'recovery';
  #lastCall = '';
  /** The files that have been appended to. */
  readonly #names = new Set<string>();

  constructor(seed: number) {
    this.fixture = new DiskFixture(seed);
    this.#random = makeRandom(`lives/${seed}`);
    this.#segmentBytesMax = this.#random.pick([60, 200, 600, 2000]);
    this.fixture.tap = (event) => this.#onDiskEvent(event);
  }

  async run(incarnations: number): Promise<void> {
    for (let i = 0; i < incarnations; i++) await this.#runUntilCrash();
  }

  /** Recovers without faults and checks that the result includes everything durable. */
  async recoverAndCheck(): Promise<RestoredState> {
    this.#incarnation += 1;
    this.#crash = { at: 'end' };
    const { restored } = await this.fixture.runUntilDone(() => this.#openWal());
    this.#checkRestoredState(restored);
    this.#crashProcess('power failure');
    return restored;
  }

  /**
   * Runs a fault-free incarnation during which one bit flips.
   *
   * @returns false if no batch qualifies for a flip
   */
  async runWithBitFlip(): Promise<boolean> {
    this.#incarnation += 1;
    this.#crash = { at: 'end' };
    const isFlipped = await this.fixture.runUntilDone(async () => {
      const { wal, restored } = await this.#openWal();
      this.#checkRestoredState(restored);
      this.#stage = 'work';
      const persistSome = async (): Promise<void> => {
        for (let i = this.#random.integer(0, 4); i > 0; i--) {
          this.#persistRandomRecords(wal);
          await this.fixture.sim.sleep(this.#random.integer(0, 20_000));
        }
      };
      await persistSome();
      const flipped = flipWalBits(this.fixture.disk, this.#random, 1);
      await persistSome();
      return flipped.length > 0;
    });
    this.#crashProcess();
    return isFlipped;
  }

  /** Removes a random segment other than the last. Returns false if there is only one. */
  async removeRandomSegment(): Promise<boolean> {
    this.#crash = { at: 'end' };
    const handle = this.fixture.disk.attachNewProcess();
    return this.fixture.runUntilDone(async () => {
      const names = (await handle.list()).filter((name) => parseSegmentName(name) !== undefined);
      if (names.length < 2) return false;
      await handle.remove(this.#random.pick(names.toSorted().slice(0, -1)));
      await handle.syncDirectory();
      return true;
    });
  }

  #openWal(onFailure: (error: unknown) => void = () => {}): ReturnType<typeof Wal.open> {
    this.#isDown = false;
    return Wal.open(this.fixture.disk.attachNewProcess(), {
      identity: WAL_NODE_IDENTITY,
      fsync: 'always',
      salt: 7,
      segmentBytesMax: this.#segmentBytesMax,
      onFailure,
      onRemoved: () => this.#incrementCounter('segment removed'),
    });
  }

  async #runUntilCrash(): Promise<void> {
    const random = this.#random;
    this.#incarnation += 1;
    this.#stage = 'recovery';
    this.#crash = this.#drawCrashTrigger();
    this.#crashed = Promise.withResolvers();
    const faults = this.#drawFaults();
    for (const { name, bytes } of this.fixture.disk.copyDurableFiles() ?? []) {
      const isSegment = parseSegmentName(name) !== undefined;
      if (isSegment && bytes.length === 0) this.#incrementCounter('empty segment found');
    }
    const ended = Promise.withResolvers<void>();
    const crashed = this.#crashed.promise;
    if (this.#crash.at === 'time') {
      const incarnation = this.#incarnation;
      this.fixture.sim.scheduleAfter(this.#crash.ns, () => {
        if (incarnation === this.#incarnation && !this.#isDown) this.#crashProcess();
      });
    }
    const fail = (error: unknown): void => {
      if (!(error instanceof DiskError) || faults.length === 0) ended.reject(error);
      else {
        if (!this.#isDown) this.#incrementCounter(`failed in ${this.#stage}`);
        ended.resolve();
      }
    };
    const work = async (): Promise<void> => {
      const { wal, restored, tornBytes } = await this.#openWal(fail);
      if (tornBytes > 0) this.#incrementCounter('torn bytes found');
      this.#checkRestoredState(restored);
      this.#stage = 'work';
      const incarnation = this.#incarnation;
      const isAlive = (): boolean => this.#incarnation === incarnation && !this.#isDown;
      for (let i = random.integer(0, 12); i > 0 && isAlive(); i--) {
        this.#persistRandomRecords(wal);
        if (random.integer(0, 2) === 0) await this.fixture.sim.sleep(random.integer(0, 8000));
      }
      while (wal.isBusy && isAlive()) await this.fixture.sim.sleep(2000);
      ended.resolve();
    };
    work().catch(fail);
    await this.fixture.runUntilDone(() => Promise.race([ended.promise, crashed]));
    if (!this.#isDown) this.#crashProcess();
    for (const heal of faults) heal();
    if (random.integer(0, 3) === 0) {
      this.#incrementCounter('power failure while down');
      this.fixture.disk.losePower();
    }
  }

  #drawCrashTrigger(): CrashTrigger {
    const integer = (from: number, to: number): number => this.#random.integer(from, to);
    const crashes: CrashTrigger[] = [
      { at: 'call', count: integer(1, 14) },
      { at: 'call', count: integer(1, 60) },
      { at: 'synced', count: integer(1, 12) },
      { at: 'time', ns: integer(0, 60_000) },
      { at: 'end' },
    ];
    return this.#random.pick(crashes);
  }

  #drawFaults(): (() => void)[] {
    const random = this.#random;
    const { disk } = this.fixture;
    const heals: (() => void)[] = [];
    const kind = random.integer(0, 5);
    if (kind === 0) heals.push(disk.injectReadErrors(random.pick([0.05, 0.3])));
    if (kind === 1)
      heals.push(
        disk.limitFreeSpace(random.pick([0, random.integer(0, 100), random.integer(0, 2000)])),
      );
    if (kind === 2) {
      let isOver = false;
      let undo = (): void => {};
      this.fixture.sim.scheduleAfter(random.integer(0, 50_000), () => {
        if (!isOver) undo = disk.failNextSync();
      });
      heals.push(() => {
        isOver = true;
        undo();
      });
    }
    return heals;
  }

  #persistRandomRecords(wal: Wal): void {
    const state = defined(this.#states.at(-1), 'the list of WAL states is empty');
    const records = this.#drawRecords(state);
    this.#states.push(stateAfterRecords(state, records));
    const number = this.#states.length - 1;
    const { base } = records;
    const isRemoved = base !== undefined && this.#random.integer(0, 3) > 0;
    wal.persist(records, () => {
      if (this.#isDown)
        throw new WalDurabilityError('the WAL reported durability to a dead process');
      if (number !== this.#durable + 1)
        throw new WalDurabilityError('the WAL reported durability out of order');
      this.#durable = number;
      if (isRemoved) wal.removeUpTo(base.index);
    });
  }

  #drawRecords({ hardState, base, entries }: RestoredState): AtomicWalUpdate {
    const random = this.#random;
    const last = base.index + entries.length;
    const at = random.integer(0, 3) > 0 ? last + 1 : random.integer(base.index + 1, last + 1);
    if (at <= last) this.#incrementCounter('conflict');
    const added: Entry[] = Array.from({ length: random.integer(0, 3) }, (_, i) => ({
      index: logIndex(at + i),
      term: toTerm(this.#incarnation),
      kind: 'command',
      data: this.#drawEntryData(),
    }));
    const isVote = added.length === 0 || random.integer(0, 3) === 0;
    const votedFor = random.integer(0, 1) === 0 ? undefined : nodeId('n2');
    const isBase = random.integer(0, 9) === 0 && at > last;
    const isReplaced = isBase && at > 1 && random.integer(0, 2) === 0;
    const moved = logIndex(random.integer(base.index, last));
    const held = moved === base.index ? base.term : entries[moved - base.index - 1]?.term;
    // A snapshot may end at any index, and the entries continue after it.
    const behind = { index: logIndex(at - 1), term: toTerm(this.#incarnation) };
    const compacted = { index: moved, term: held ?? toTerm(0) };
    return {
      ...(isVote ? { hardState: { term: toTerm(hardState.term + 1), votedFor } } : {}),
      ...(isBase ? { base: isReplaced ? behind : compacted } : {}),
      ...(isReplaced ? { isReplaced } : {}),
      ...(added.length > 0 ? { entries: added } : {}),
    };
  }

  /** Draws random bytes, so that no two states are equal. */
  #drawEntryData(): Uint8Array {
    const size = this.#random.pick([8, 20, 60, 60, 700, 1500]);
    return Uint8Array.from({ length: size }, () => this.#random.integer(0, 255));
  }

  #checkRestoredState(restored: RestoredState): void {
    for (let k = this.#states.length - 1; k >= this.#durable; k--) {
      if (!isDeepStrictEqual(this.#states[k], restored)) continue;
      this.#states = this.#states.slice(0, k + 1);
      if (k > this.#durable) this.#incrementCounter('found more than was acknowledged');
      this.#durable = k;
      return;
    }
    const k = this.#states.findIndex((state) => isDeepStrictEqual(state, restored));
    throw new WalDurabilityError(
      k >= 0
        ? `incarnation ${this.#incarnation} recovered ${k} of ${this.#durable} durable writes`
        : `incarnation ${this.#incarnation} recovered a log that was never written`,
    );
  }

  #onDiskEvent(event: DiskEvent): void {
    const counter = describeDiskEvent(event)?.kind;
    if (counter !== undefined) this.#incrementCounter(counter);
    if (event.type === 'name-fate') {
      this.#incrementCounter(`${event.fate.change} ${event.fate.survived ? 'kept' : 'lost'}`);
    }
    if (this.#isDown) return;
    if (event.type === 'call') {
      const isNew = event.operation === 'append' && !this.#names.has(event.name);
      if (isNew && this.#stage === 'work') this.#incrementCounter('segment begun');
      this.#names.add(event.name);
      this.#lastCall = `${event.operation} ${event.name.replace(/\d+/, 'N')}`.trim();
    }
    const crash = this.#crash;
    const isCounted =
      (crash.at === 'call' && event.type === 'call') ||
      (crash.at === 'synced' && (event.type === 'synced' || event.type === 'directory-synced'));
    if (!isCounted) return;
    crash.count -= 1;
    if (crash.count === 0) this.#crashProcess();
  }

  #crashProcess(
    how: 'kill' | 'power failure' = this.#random.pick(['kill', 'power failure']),
  ): void {
    this.#isDown = true;
    this.#incrementCounter(`${how} in ${this.#stage}`);
    this.#incrementCounter(`ended at ${this.#lastCall}`);
    if (this.fixture.disk.copyDurableFiles() === undefined)
      this.#incrementCounter(`unsynced names at ${how}`);
    if (how === 'kill') this.fixture.disk.onProcessKilled();
    else this.fixture.disk.losePower();
    this.#crashed.resolve();
    this.fixture.sim.requestMicrotaskDrain();
  }

  #incrementCounter(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}

/** Returns the log content after persisting `records`. */
function stateAfterRecords(
  { hardState, base, entries }: RestoredState,
  records: AtomicWalUpdate,
): RestoredState {
  const start = records.base ?? base;
  let kept = records.isReplaced ? [] : entries.filter((entry) => entry.index > start.index);
  const [first] = records.entries ?? [];
  if (first !== undefined) kept = kept.filter((entry) => entry.index < first.index);
  return {
    hardState: records.hardState ?? hardState,
    base: start,
    entries: [...kept, ...(records.entries ?? [])],
  };
}

/** Returns whether recovery rejects the disk as damaged. */
export async function doesRecoveryDetectDamage(tester: WalCrashTester): Promise<boolean> {
  try {
    await tester.recoverAndCheck();
    return false;
  } catch (error) {
    if (error instanceof WalDamage) return true;
    throw error;
  }
}
