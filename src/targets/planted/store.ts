import { assertNever } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { CallResponse } from '../../raft/client/calls.ts';
import type { Operation, Transaction } from '../../raft/kv/transaction.ts';
import type { NullableStringValue } from '../../raft/kv/value.ts';
import { applyOperation } from '../../raft/kv/values.ts';
import type { ConcurrencyControlRules } from './rules.ts';

/** The number of revisions by which a replica lags. */
const REPLICA_LAG_REVISIONS = 5;
/** The number of steps by which a deferred write may be delayed. */
const DEFERRAL_STEPS_MAX = 8;
/** The probability of an abort or a repeated append, if the rules enable them. */
const BUG_TRIGGER_PROBABILITY = 0.2;

/** The state of one client connection. */
export interface Session {
  /** The newest revision that the client has seen. */
  revision: number;
}

/** A transaction in progress. */
interface TxnState {
  /** Returns the version of a key that the transaction reads. */
  readonly view: (key: string) => VersionedValue;
  /** The first version of each key that the transaction read. */
  readonly seen: Map<string, VersionedValue>;
  /** The last and the first value that the transaction wrote to each key. */
  readonly written: Map<string, NullableStringValue>;
  readonly firstWritten: Map<string, NullableStringValue>;
}

function beginTransaction(view: TxnState['view']): TxnState {
  return { view, seen: new Map(), firstWritten: new Map(), written: new Map() };
}

/**
 * An in-memory store whose transactions interleave step by step. Results are never faked: anomalies
 * arise from the rules and the interleaving.
 */
export class TransactionalStore {
  readonly #rules: ConcurrencyControlRules;
  readonly #random: SeededRandomGenerator;
  readonly #pause: () => Promise<unknown>;
  readonly #versions = new MultiVersionStore();
  readonly #cache = new MultiVersionStore();
  /** For each key, resolves when the last transaction that requested its lock has ended. */
  readonly #locks = new Map<string, Promise<void>>();

  /** @param pause - yields to other transactions */
  constructor(
    rules: ConcurrencyControlRules,
    random: SeededRandomGenerator,
    pause: () => Promise<unknown>,
  ) {
    this.#rules = rules;
    this.#random = random;
    this.#pause = pause;
  }

  /** @returns undefined when the transaction aborted */
  async runTransaction(
    transaction: Transaction,
    session: Session,
  ): Promise<CallResponse | undefined> {
    const { compares, success } = transaction;
    const isBlind = compares.length === 0 && success.every(({ type }) => type !== 'get');
    if (isBlind && this.#rules.defersBlindWrites) {
      void this.#applyLater(success);
      await this.#pause();
      return { applied: true, value: success.map(() => null) };
    }
    using _locks = await this.#acquireLocks(success);
    const isReadOnly = success.every(({ type }) => type === 'get');
    const view = this.#makeReadView(isReadOnly ? this.#rules.replica : 'none', session);
    const attempt = beginTransaction(view);
    if (compares.some(({ key, value }) => this.#read(attempt, key) !== value)) {
      return { applied: false, value: [] };
    }
    const responses: NullableStringValue[] = [];
    for (const operation of success) {
      if (operation.type === 'get') responses.push(this.#read(attempt, operation.key));
      else {
        this.#write(attempt, operation);
        responses.push(null);
      }
      await this.#pause();
    }
    if (!isReadOnly) {
      if (!this.#commit(attempt, session)) return undefined;
      session.revision = this.#versions.revision;
    }
    return { applied: true, value: responses };
  }

  async #applyLater(writes: readonly Operation[]): Promise<void> {
    for (let left = this.#random.integer(0, DEFERRAL_STEPS_MAX); left > 0; left--)
      await this.#pause();
    const attempt = beginTransaction((key) => this.#versions.readAt(key));
    for (const operation of writes) this.#write(attempt, operation);
    this.#commit(attempt);
  }

  /** Requests all locks at once, so transactions cannot deadlock. */
  async #acquireLocks(operations: readonly Operation[]): Promise<Disposable> {
    const used = operations.map(({ key }) => key);
    const written = operations.flatMap(({ type, key }) => (type === 'get' ? [] : [key]));
    const keys = { none: [], used, written }[this.#rules.locks];
    const earlier = keys.flatMap((key) => this.#locks.get(key) ?? []);
    const { promise, resolve } = Promise.withResolvers<void>();
    for (const key of keys) this.#locks.set(key, promise);
    await Promise.all(earlier);
    return { [Symbol.dispose]: resolve };
  }

  #makeReadView(replica: ConcurrencyControlRules['replica'], session: Session): TxnState['view'] {
    const versions = this.#versions;
    const { revision } = versions;
    switch (replica) {
      case 'none':
        return (key) =>
          versions.readAt(key, this.#rules.reads === 'snapshot' ? revision : Infinity);
      case 'lagging':
        return (key) => versions.readAt(key, revision - REPLICA_LAG_REVISIONS);
      case 'lagging-in-session':
        session.revision = Math.max(session.revision, revision - REPLICA_LAG_REVISIONS);
        return (key) => versions.readAt(key, session.revision);
      case 'lagging-with-own-writes':
        return (key) => versions.readAt(key, revision - REPLICA_LAG_REVISIONS, session);
      case 'random-per-read':
        return (key) =>
          versions.readAt(key, revision - this.#random.integer(0, REPLICA_LAG_REVISIONS));
      case 'first-writes':
        return (key) => this.#cache.readAt(key, revision);
      case 'two-sites': {
        const site = this.#random.integer(0, 1);
        const isLocal = (key: string): boolean => key.charCodeAt(key.length - 1) % 2 === site;
        return (key) => versions.readAt(key, revision - (isLocal(key) ? 0 : REPLICA_LAG_REVISIONS));
      }
      default:
        return assertNever(replica);
    }
  }

  #read(attempt: TxnState, key: string, isForWrite = false): NullableStringValue {
    const { writes, seesOwnWrites, remembersReads } = this.#rules;
    const own = attempt.written.get(key);
    if (own !== undefined && writes === 'at-commit' && (seesOwnWrites || isForWrite)) return own;
    const version = attempt.view(key);
    if (!attempt.seen.has(key) && (remembersReads || isForWrite)) attempt.seen.set(key, version);
    return version.value;
  }

  #write(attempt: TxnState, operation: Operation): void {
    const { key } = operation;
    let value = this.#read(attempt, key, true);
    const register = {
      read: () => value,
      write: (_: string, next: NullableStringValue) => (value = next),
    };
    applyOperation(register, operation);
    if (this.#rules.repeatsAppends && this.#shouldTriggerBug()) applyOperation(register, operation);
    if (!attempt.written.has(key)) attempt.firstWritten.set(key, value);
    attempt.written.set(key, value);
    if (this.#rules.writes === 'in-place') this.#versions.writeRevision([[key, value]]);
  }

  #commit({ seen, written, firstWritten }: TxnState, session?: Session): boolean {
    const { aborts, validates, writes } = this.#rules;
    const overwritten = [...seen].filter(([key]) => written.has(key));
    if (aborts !== 'never' && this.#shouldTriggerBug()) {
      if (aborts === 'with-rollback') {
        this.#versions.writeRevision(overwritten.map(([key, { value }]) => [key, value]));
      }
      return false;
    }
    const validated = { used: [...seen], written: overwritten, none: [] }[validates];
    if (validated.some(([key, version]) => this.#versions.readAt(key) !== version)) return false;
    if (writes === 'at-commit') this.#versions.writeRevision(written, session);
    if (this.#rules.replica === 'first-writes') this.#cache.writeRevision(firstWritten);
    return true;
  }

  #shouldTriggerBug(): boolean {
    return this.#random.float() < BUG_TRIGGER_PROBABILITY;
  }
}

interface VersionedValue {
  readonly value: NullableStringValue;
  /** The revision that wrote this value. */
  readonly revision: number;
  /** The connection that committed this value. */
  readonly session?: Session | undefined;
}

const ABSENT_KEY_VERSION: VersionedValue = { value: null, revision: 0 };

/** A multi-version store of every value that each key has had. */
class MultiVersionStore {
  readonly #byKey = new Map<string, VersionedValue[]>();
  /** The newest revision, which each `writeRevision` increments. */
  revision = 0;

  /** Returns a key's version at a revision, by default the newest, or a newer one of a session. */
  readAt(key: string, revision: number = Infinity, session?: Session): VersionedValue {
    const isVisible = (item: VersionedValue): boolean =>
      item.revision <= revision || (session !== undefined && item.session === session);
    return this.#byKey.get(key)?.findLast(isVisible) ?? ABSENT_KEY_VERSION;
  }

  /** Makes these values visible atomically, as a new revision. */
  writeRevision(values: Iterable<readonly [string, NullableStringValue]>, session?: Session): void {
    this.revision++;
    for (const [key, value] of values) {
      const versions = this.#byKey.get(key) ?? [];
      versions.push({ value, revision: this.revision, session });
      this.#byKey.set(key, versions);
    }
  }
}
