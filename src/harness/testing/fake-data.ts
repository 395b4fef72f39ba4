import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import {
  API_SERVER_MODEL,
  InMemoryStore,
  type OperationResult,
} from '../../../workloads/testing/objects.ts';
import type { Draft } from '../../../workloads/testing/versions.ts';
import { microOpsOf } from '../../../workloads/transactions.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { toStoreError } from '../../targets/store-error.ts';

/** A deviation from linearizability. The promise of a store decides whether it is a freedom or a bug. */
export type Behaviour =
  /** An operation that only reads sees an earlier state. Beside `session-reads`, it misses its client's write. */
  | 'stale-reads'
  /** Like `stale-reads`, but a client never sees a state before its own last operation. */
  | 'session-reads'
  /** A transaction reads the state at its start, and aborts if another has changed a key that it writes. */
  | 'snapshots'
  /** Each read of a transaction sees some committed state. */
  | 'unrepeatable-reads'
  /** An update computes its result, and stores it a moment later without a check. */
  | 'racy-updates'
  /** A compare-and-set that expects an absent key always succeeds. */
  | 'create-overwrites'
  /** Like `racy-updates`, but only for a compare-and-set that expects an absent key. */
  | 'create-race'
  /** A compare-and-set of an absent key always succeeds. */
  | 'absent-matches'
  /** The comparison of a transaction with a value always fails. */
  | 'failed-comparisons'
  | 'lost-writes'
  | 'failed-writes'
  | 'repeated-writes'
  /** Only the first change of a transaction takes effect. */
  | 'torn-transactions'
  | 'invented-values'
  /** A read of a value returns the empty string. */
  | 'empty-values'
  /** An operation that returns stored data returns garbage text instead. */
  | 'mistyped-values'
  /** A crash loses the writes of `Conduct.windowNs`. */
  | 'loses-window'
  | 'erases-everything';

export interface Conduct {
  readonly seed: string;
  readonly freedoms: readonly Behaviour[];
  /** With a bug, a twin that has only the freedoms gets the same requests. */
  readonly bug?: Behaviour | undefined;
  /** The longest lag of a stale read. */
  readonly lagNs: number;
  readonly windowNs: number;
  /** The longest time from the start of a snapshot to the commit, and from there to the response. */
  readonly latencyNs: number;
}

/** The state of one client. */
export interface Session {
  readonly model: string;
  /** The last commit that the client may have seen. A new client may have seen all. */
  position: number;
  /** For a client of a replica: the time up to which the replica has applied the writes, at a given time. */
  readonly replay?: ((nowNs: number) => number) | undefined;
}

const LINEARIZABLE_CONDUCT: Conduct = {
  seed: '',
  freedoms: [],
  lagNs: 0,
  windowNs: 0,
  latencyNs: 0,
};
const RACE_NS = MILLISECOND;
/** The share of the operations that an occasional behaviour affects. */
const AFFECTED_SHARE = 0.2;
/** A client that has never returned a value correctly has a mistake of its own. */
const CORRECT_VALUES_MIN = 20;
const INVENTED_NUMBER = 987_654_321;
const GARBAGE = '\0\0\0';
const UPDATES_WITH_RESULTS: ReadonlySet<string> = new Set(['txn', 'dequeue', 'incr']);
const READ_FUNCTIONS: ReadonlySet<string> = new Set([
  'read',
  'get',
  'watch',
  'list',
  'echo',
  'poll',
  'list_committed_offsets',
]);
const NAMESPACE_MODELS: ReadonlySet<string> = new Set(['kubernetes', API_SERVER_MODEL]);

export function isReadOnly({ f, value }: Invocation): boolean {
  if (f !== 'txn') return READ_FUNCTIONS.has(f);
  return microOpsOf(value).every(([kind]) => kind === 'r' || kind === 'read');
}

/** An operation with its random choices, which are the same for a store and its twin. */
interface Request {
  readonly session: Session;
  readonly invocation: Invocation;
  /** The time of the state that a stale read sees. */
  readonly staleNs: number;
  /** The occasional behaviours that affect the operation. The bug never coincides with a freedom. */
  readonly due: readonly Behaviour[];
}

/** The data of a `FakeStore`, and the way in which it answers. */
export class FakeData {
  /** The number of answers that differed from those of the twin. */
  differences = 0;
  /** The value of `differences` at the first crash. */
  differencesBeforeCrash: number | undefined;
  readonly #clock: Clock;
  readonly #conduct: Conduct;
  readonly #random: SeededRandomGenerator;
  readonly #own: DataCopy;
  readonly #twin: DataCopy | undefined;

  constructor(clock: Clock, conduct: Conduct = LINEARIZABLE_CONDUCT) {
    const { freedoms, bug, seed } = conduct;
    this.#clock = clock;
    this.#conduct = conduct;
    this.#random = makeRandom(seed);
    this.#own = new DataCopy(clock, new Set(bug === undefined ? freedoms : [...freedoms, bug]));
    this.#twin = bug === undefined ? undefined : new DataCopy(clock, new Set(freedoms));
  }

  async serve(session: Session, invocation: Invocation): Promise<Completion> {
    const [{ lagNs, latencyNs, freedoms, bug }, random] = [this.#conduct, this.#random];
    const staleNs = this.#clock.now() - random.integer(0, lagNs);
    const turn = Math.floor(random.float() / AFFECTED_SHARE);
    const due = [bug === undefined ? [] : [bug], freedoms][turn] ?? [];
    const request = { session, invocation, staleNs, due };
    const [finish, finishTwin] = [this.#own.begin(request), this.#twin?.begin(request)];
    if (!isReadOnly(invocation)) {
      if (this.#own.has('snapshots')) await this.#clock.sleep(random.integer(0, latencyNs));
      if (this.#own.mayRace(invocation)) await this.#clock.sleep(RACE_NS);
    }
    const completion = finish();
    if (finishTwin !== undefined && !isDeepStrictEqual(completion, finishTwin()))
      this.differences++;
    session.position = this.#own.position;
    await this.#clock.sleep(random.integer(0, latencyNs));
    return completion;
  }

  crash(): void {
    this.differencesBeforeCrash ??= this.differences;
    for (const copy of [this.#own, this.#twin]) copy?.crash(this.#conduct.windowNs);
  }
}

class DataCopy {
  readonly #clock: Clock;
  readonly #behaviours: ReadonlySet<Behaviour>;
  readonly #objects: InMemoryStore;
  /** The position of each client's last change of each key. */
  readonly #ownWrites = new WeakMap<Session, Map<string, number>>();
  #crashes = 0;
  #valuesRead = 0;
  #hasWatched = false;
  #skipsGuard = false;

  constructor(clock: Clock, behaviours: ReadonlySet<Behaviour>) {
    this.#clock = clock;
    this.#behaviours = behaviours;
    this.#objects = new InMemoryStore({
      now: () => clock.now(),
      isDue: (flaw) =>
        flaw === 'guard-ignored'
          ? this.#skipsGuard
          : (flaw === 'create-overwrites' || flaw === 'absent-matches') && behaviours.has(flaw),
    });
  }

  get position(): number {
    return this.#objects.cells.position;
  }

  has(behaviour: Behaviour): boolean {
    return this.#behaviours.has(behaviour);
  }

  mayRace({ f, value }: Invocation): boolean {
    const isCreate = f === 'cas' && asArrayOrEmpty(value)[0] === null;
    return this.has('racy-updates') || (isCreate && this.has('create-race'));
  }

  crash(windowNs: number): void {
    this.#crashes++;
    const { cells } = this.#objects;
    if (this.has('erases-everything')) cells.forgetAfter(-Infinity);
    else if (this.has('loses-window')) cells.forgetAfter(this.#clock.now() - windowNs);
  }

  /** Starts an operation, and returns the function that ends it. */
  begin(request: Request): () => Completion {
    const [start, crashes] = [this.position, this.#crashes];
    if (isReadOnly(request.invocation)) return () => this.#read(request);
    return () =>
      crashes === this.#crashes ? this.#update(request, start) : { type: 'fail', error: 'aborted' };
  }

  #isDue(behaviour: Behaviour, { due }: Request): boolean {
    return this.has(behaviour) && due.includes(behaviour);
  }

  #read(request: Request): Completion {
    const { session, invocation } = request;
    const { cells } = this.#objects;
    const last = this.#choosePosition(request);
    const draft = this.has('unrepeatable-reads')
      ? this.#beginMixed(request)
      : cells.begin(() => last);
    const result = this.#objects.execute(session.model, invocation, draft);
    const { value } = result;
    return toCompletion(
      this.#mayCorrupt(invocation, value) ? { value: this.#corrupt(request, value) } : result,
    );
  }

  #mayCorrupt({ f }: Invocation, value: Json): boolean {
    const reads = f === 'txn' ? microOpsOf(value).filter(([kind]) => kind.startsWith('r')) : [];
    const isEmpty =
      reads.length > 0 && reads.every(([, , read]) => [read ?? []].flat().length === 0);
    if (value !== null && !isEmpty) this.#valuesRead++;
    // Watches are rare, and a client decodes their events separately.
    if (f === 'watch' && this.has('mistyped-values') && !this.#hasWatched) {
      this.#hasWatched = asArrayOrEmpty(value).length > 0;
      return false;
    }
    return value !== null && this.#valuesRead > CORRECT_VALUES_MIN;
  }

  /** Returns the last commit that a read sees. */
  #choosePosition({ session, invocation, staleNs }: Request): number {
    const { cells } = this.#objects;
    if (session.replay) return cells.findPositionAt(session.replay(this.#clock.now()));
    const stale = cells.findPositionAt(staleNs);
    if (!this.has('session-reads')) return this.has('stale-reads') ? stale : Infinity;
    // A session need not see the commits of other clients, so missing only those would be no bug.
    let missesOwnWrite = false;
    const draft = cells.begin((key) => {
      missesOwnWrite ||= (this.#ownWrites.get(session)?.get(key) ?? 0) > stale;
      return stale;
    });
    if (this.has('stale-reads')) this.#objects.execute(session.model, invocation, draft);
    return missesOwnWrite ? stale : Math.max(stale, session.position);
  }

  /** Every second key shows an earlier state. A list that gets an append must be current. */
  #beginMixed({ invocation, staleNs }: Request): Draft {
    const { cells } = this.#objects;
    const appends = microOpsOf(invocation.value).filter(([kind]) => kind === 'append');
    let reads = 0;
    return cells.begin((key) =>
      appends.some((one) => one[1] === key) || reads++ % 2 === 1
        ? Infinity
        : cells.findPositionAt(staleNs),
    );
  }

  #corrupt(request: Request, value: Json): Json {
    if (this.#isDue('empty-values', request)) return '';
    if (this.#isDue('mistyped-values', request)) return GARBAGE;
    if (!this.#isDue('invented-values', request)) return value;
    const [{ f }, { model }] = [request.invocation, request.session];
    if (NAMESPACE_MODELS.has(model) || model === 'kafka') return inventParts(f, value);
    if (f !== 'txn') return invent(value);
    return microOpsOf(value).map(([kind, key, read]) => [kind, key, invent(read)]);
  }

  /** Whether another update has changed a key that this one reads and writes. Other races are legal orders. */
  #hasLostRace({ session, invocation }: Request, start: number): boolean {
    const [{ cells }, read] = [this.#objects, new Set<string>()];
    const draft = cells.begin((key) => {
      read.add(key);
      return start;
    });
    this.#objects.execute(session.model, invocation, draft);
    return draft.changes.keys().some((key) => read.has(key) && cells.hasChangedAfter(key, start));
  }

  #update(request: Request, start: number): Completion {
    const { session, invocation } = request;
    const { cells } = this.#objects;
    if (this.has('failed-comparisons') && comparesWithValue(invocation))
      return { type: 'ok', value: invocation.value, applied: false };
    const isSnapshot = this.has('snapshots');
    const hasLostRace = this.mayRace(invocation) && this.#hasLostRace(request, start);
    // A namespace is one cell, but only the writes of one object should race.
    this.#skipsGuard = hasLostRace && NAMESPACE_MODELS.has(session.model);
    const isRacy = hasLostRace && !this.#skipsGuard;
    const draft =
      this.has('unrepeatable-reads') && !isRacy
        ? this.#beginMixed(request)
        : cells.begin(() => (isRacy || isSnapshot ? start : Infinity));
    const completion = toCompletion(this.#objects.execute(session.model, invocation, draft));
    this.#skipsGuard = false;
    const { changes } = draft;
    if (isSnapshot && !isRacy && changes.keys().some((key) => cells.hasChangedAfter(key, start)))
      return { type: 'fail', error: 'write conflict' };
    const shows = (one: Behaviour): boolean => changes.size > 0 && this.#isDue(one, request);
    // A dequeue that has no effect, or two, would be a duplicate or a loss of another kind.
    const isWrite = invocation.f !== 'dequeue';
    if (isWrite && shows('lost-writes')) return completion;
    cells.commit(shows('torn-transactions') ? new Map(changes.entries().take(1)) : changes);
    const own = getOrCreate(this.#ownWrites, session, () => new Map<string, number>());
    for (const key of changes.keys()) own.set(key, cells.position);
    if (isWrite && shows('repeated-writes')) this.#objects.perform(session.model, invocation);
    const returnsData = completion.type === 'ok' && UPDATES_WITH_RESULTS.has(invocation.f);
    if (returnsData && shows('mistyped-values') && this.#mayCorrupt(invocation, completion.value))
      return { ...completion, value: GARBAGE };
    return shows('failed-writes') ? { type: 'fail', error: 'refused' } : completion;
  }
}

function comparesWithValue({ value }: Invocation): boolean {
  return microOpsOf(value).some(([kind, , expected]) => kind === 'if' && expected !== null);
}

function invent(value: Json): Json {
  if (Array.isArray(value)) return [...value, INVENTED_NUMBER];
  return typeof value === 'string' ? 'invented' : INVENTED_NUMBER;
}

/** Replaces the values of the objects or the messages in a response, and keeps its form. */
function inventParts(f: string, response: Json): Json {
  if (Array.isArray(response))
    return response.map((one: Json): Json =>
      f === 'poll' ? [asArrayOrEmpty(one)[0] ?? 0, INVENTED_NUMBER] : inventParts(f, one),
    );
  if (response === null || typeof response !== 'object') return response;
  return Object.fromEntries(
    Object.entries(response).map(([name, part]) => [
      name,
      name === 'value' && part !== null ? INVENTED_NUMBER : inventParts(f, part),
    ]),
  );
}

function toCompletion({ error, ...result }: OperationResult): Completion {
  return error === undefined ? { type: 'ok', ...result } : { type: 'fail', ...toStoreError(error) };
}
