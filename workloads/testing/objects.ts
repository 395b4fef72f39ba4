import type { Json } from '../../checker/index.ts';
import {
  INJECTABLE_BUG_NAMES,
  type NamespaceState,
  ReferenceNamespace,
} from '../../checker/testing/namespace.ts';
import type { Invocation } from '../../src/contracts/client.ts';
import type { Workload } from '../../src/contracts/workload.ts';
import { MILLISECOND, SECOND } from '../../src/lib/duration.ts';
import { type MicroOp, microOpsOf } from '../transactions.ts';
import { applyLogOperation } from './logs.ts';
import { type Draft, VersionedCells } from './versions.ts';

/** The intermittent store bugs that each workload must detect. */
export const STORE_BUGS_BY_WORKLOAD: Readonly<Record<string, readonly string[]>> = {
  register: ['stale-read', 'lost-write', 'cas-of-another-value'],
  'rw-register': ['stale-read', 'lost-write'],
  sessions: ['repeated'],
  kv: ['stale-read', 'lost-write', 'deleted-comes-back', 'appended-twice'],
  'put-delete': ['stale-read', 'lost-write', 'deleted-comes-back'],
  'write-delete': ['stale-read', 'lost-write', 'deleted-comes-back'],
  txn: ['half', 'seen-in-part', 'compared-with-old'],
  bank: ['half', 'seen-in-part', 'compared-with-old', 'overdrawn'],
  counter: ['counted-twice', 'not-counted', 'stale-read'],
  append: ['lost-write', 'appended-twice', 'out-of-order', 'stale-read'],
  watch: ['lost-write', 'appended-twice', 'out-of-order', 'stale-read'],
  kubernetes: INJECTABLE_BUG_NAMES,
  'leader-election': ['stale-read', 'cas-of-another-value'],
  set: ['lost-write', 'from-nowhere', 'stale-read'],
  queue: ['given-twice', 'lost', 'out-of-order', 'lost-write'],
  staleness: ['stale-read', 'lost-write'],
  churn: ['stale-read', 'lost-write', 'forgotten'],
  lock: ['two-hold', 'same-token', 'smaller-token', 'old-token-accepted', 'refused-while-free'],
};

/** The `forgotten` flaw loses writes older than this, like a member without a snapshot. */
const LOST_WRITE_AGE_NS = 8 * SECOND;

/** The model `kubernetes`, with the responses of an API server instead of those of etcd. */
export const API_SERVER_MODEL = 'api-server';

export function findStoreModel({ model, resource }: Pick<Workload, 'model' | 'resource'>): string {
  return model === 'kubernetes' && resource !== undefined ? API_SERVER_MODEL : model;
}

export interface InMemoryStoreOptions {
  readonly now: () => number;
  /** Returns whether the named flaw triggers this time. */
  readonly isDue: (flaw: string) => boolean;
}

/** The result of an operation, whether or not it took effect. */
export interface OperationResult {
  readonly value: Json;
  readonly applied?: boolean;
  /** Set if the store returned an error and did nothing. */
  readonly error?: string;
}

/** The holder's token, or 0 for a free lock, follows the latest token. */
type LockState = readonly [token: number, holder: number, untilNs: number];

/**
 * The objects of every model that workloads use. Each operation is correct unless a flaw triggers.
 * The class shares no code with the checker's models or the reference store.
 */
export class InMemoryStore {
  readonly cells: VersionedCells;
  readonly #options: InMemoryStoreOptions;
  /** The id of a lease is never issued again, even after a loss. */
  #grants = 0;

  constructor(options: InMemoryStoreOptions) {
    this.#options = options;
    this.cells = new VersionedCells(options.now);
  }

  /** Applies an operation at once. @param model - the name of a checker model */
  perform(model: string, invocation: Invocation): OperationResult {
    const draft = this.cells.begin();
    const result = this.execute(model, invocation, draft);
    this.cells.commit(draft.changes);
    return result;
  }

  /** Computes the result of an operation, and leaves its changes in the draft. */
  execute(model: string, invocation: Invocation, draft: Draft): OperationResult {
    const { f, key = '', value } = invocation;
    switch (model) {
      case 'counter':
        return this.#applyCounterOp(draft, f, key, value);
      case 'append-list':
      case 'set':
      case 'listing':
      case 'queue':
        return this.#applyCollectionOp(draft, model, invocation);
      case 'kubernetes':
        return this.#applyNamespaceOp(draft, f, key, value);
      case API_SERVER_MODEL:
        return toApiServerResult(f, this.#applyNamespaceOp(draft, f, key, value));
      case 'kafka':
        return { value: applyLogOperation(draft, invocation) };
      case 'lease-lock':
        return this.#applyLockOp(draft, f, key, value);
      case 'txn-kv':
        return this.#applyConditionalTransaction(draft, key, microOpsOf(value));
      case 'list-append':
      case 'rw-transactions':
        return applyTransaction(draft, microOpsOf(value), model === 'list-append' ? [] : null);
      case 'unique-ids':
        return this.#applyCounterOp(draft, 'incr', key, 1);
      case 'echo':
        return { value };
      default:
        return this.#applyRegisterOp(draft, f, key, value);
    }
  }

  #isDue(flaw: string): boolean {
    return this.#options.isDue(flaw);
  }

  #write(draft: Draft, key: string, value: Json): void {
    draft.set(key, this.#isDue('lost-write') ? draft.get(key) : value);
  }

  #read(draft: Draft, key: string): Json {
    const ageNs = this.#options.now() - (this.cells.findChangeNs(key) ?? Infinity);
    if (ageNs > LOST_WRITE_AGE_NS && this.#isDue('forgotten')) draft.set(key, null);
    return this.#readUnless('stale-read', draft, key);
  }

  /** With the flaw, returns the value before the last change. */
  #readUnless(flaw: string, draft: Draft, key: string): Json {
    const isOld = this.cells.findChangeNs(key) !== undefined && this.#isDue(flaw);
    return isOld ? this.cells.readPrevious(key) : draft.get(key);
  }

  #applyRegisterOp(draft: Draft, f: string, key: string, value: Json): OperationResult {
    switch (f) {
      case 'read':
      case 'get':
        return { value: this.#read(draft, key) };
      case 'delete':
        if (!this.#isDue('deleted-comes-back')) this.#write(draft, key, null);
        return { value };
      case 'append': {
        const tail = stringOrEmpty(value);
        const twice = this.#isDue('appended-twice') ? tail : '';
        this.#write(draft, key, stringOrEmpty(draft.get(key)) + tail + twice);
        return { value };
      }
      case 'cas': {
        const [from, to] = value as readonly [Json, Json];
        const found = draft.get(key);
        const flaw = from === null ? 'create-overwrites' : 'cas-of-another-value';
        const isHeld =
          from === found || this.#isDue(flaw) || (found === null && this.#isDue('absent-matches'));
        if (!isHeld) return { value, applied: false };
        this.#write(draft, key, to);
        return { value, applied: true };
      }
      default:
        this.#write(draft, key, value);
        return { value };
    }
  }

  #applyCounterOp(draft: Draft, f: string, key: string, value: Json): OperationResult {
    if (f === 'read') return { value: this.#read(draft, key) ?? 0 };
    const by = Number(value);
    const sum = Number(draft.get(key) ?? 0) + by;
    const twice = this.#isDue('counted-twice') ? by : 0;
    if (!this.#isDue('not-counted')) this.#write(draft, key, sum + twice);
    return { value: sum };
  }

  /** Performs an operation on a list, set or queue. */
  #applyCollectionOp(draft: Draft, model: string, invocation: Invocation): OperationResult {
    const { f, key = '', value } = invocation;
    const inside = listOrEmpty(draft.get(key));
    if (f === 'read' || f === 'watch' || f === 'list') {
      const isStale = inside.length > 1 && this.#isDue('stale-read');
      const isMade = inside.length > 0 && this.#isDue('from-nowhere');
      const all = inside.slice(0, isStale ? -2 : inside.length);
      return { value: [...all, ...(isMade ? [1_000_000] : [])] };
    }
    if (f === 'dequeue') return this.#dequeue(draft, key, inside);
    if (this.#isDue('lost-write')) return { value };
    const isFirst = model !== 'queue' && inside.length > 0 && this.#isDue('out-of-order');
    const changed = isFirst ? [value, ...inside] : [...inside, value];
    draft.set(key, this.#isDue('appended-twice') ? [...changed, value] : changed);
    return { value };
  }

  #dequeue(draft: Draft, key: string, inside: readonly Json[]): OperationResult {
    const at = inside.length > 1 && this.#isDue('out-of-order') ? 1 : 0;
    const value = inside[at] ?? null;
    if (value === null || this.#isDue('given-twice')) return { value };
    draft.set(key, inside.toSpliced(at, inside.length > 1 && this.#isDue('lost') ? 2 : 1));
    return { value };
  }

  /** A namespace is one cell. A watch waits for its events, so it does not see an older one. */
  #applyNamespaceOp(draft: Draft, f: string, key: string, value: Json): OperationResult {
    const state = (f === 'watch' ? this.cells.begin() : draft).get(key) as NamespaceState | null;
    const namespace = new ReferenceNamespace(this.#options.isDue, state ?? undefined);
    const response = namespace.call(f, value, f === 'grant' ? String(++this.#grants) : '');
    if (response === undefined) return { value, error: 'lease not found' };
    // The next change repeats what the other operations have caused, such as the expiry of a lease.
    if (f !== 'list' && f !== 'watch' && response.applied !== false)
      draft.set(key, namespace.state);
    return response;
  }

  #applyLockOp(draft: Draft, f: string, key: string, value: Json): OperationResult {
    const nowNs = this.#options.now();
    const [latest, last, untilNs] = (draft.get(key) ?? [0, 0, 0]) as LockState;
    const holder = untilNs <= nowNs ? 0 : last;
    const until = (time: Json): number =>
      time === null ? Infinity : nowNs + Number(time) * MILLISECOND;
    if (f === 'acquire') {
      const isHeld = holder !== 0 && !this.#isDue('two-hold');
      if (isHeld || this.#isDue('refused-while-free')) return { value: null, applied: false };
      let token = latest === 0 || !this.#isDue('same-token') ? latest + 1 : latest;
      if (token > 2 && this.#isDue('smaller-token')) token -= 2;
      draft.set(key, [token, token, until(value)]);
      return { value: token };
    }
    const [named, time] = f === 'renew' ? (value as readonly [Json, Json]) : [value, null];
    if (holder === 0 || holder !== named)
      return this.#isDue('old-token-accepted') ? { value } : { value, applied: false };
    draft.set(key, f === 'release' ? [latest, 0, 0] : [latest, holder, until(time)]);
    return { value };
  }

  #applyConditionalTransaction(
    draft: Draft,
    group: string,
    parts: readonly MicroOp[],
  ): OperationResult {
    const at = (letter: string): string => `${group}/${letter}`;
    const holds = parts.every(
      ([kind, letter, wanted]) =>
        kind !== 'if' || this.#readUnless('compared-with-old', draft, at(letter)) === wanted,
    );
    if (!holds) return { value: parts, applied: false };
    const isHalf = this.#isDue('half');
    let changes = 0;
    const answers = parts.map(([kind, letter, its]): Json => {
      if (kind === 'if') return [kind, letter, its];
      if (kind === 'read') {
        // The flaw shows the first key as it was before its last change, and the others as they are.
        const key = at(letter);
        const found =
          letter === 'a' ? this.#readUnless('seen-in-part', draft, key) : draft.get(key);
        return [kind, letter, found];
      }
      const isTooMuch = typeof its === 'number' && this.#isDue('overdrawn');
      const left = isTooMuch ? its - 1_000 : its;
      if (changes++ === 0 || !isHalf)
        this.#write(draft, at(letter), kind === 'delete' ? null : left);
      return [kind, letter, its];
    });
    return { value: answers };
  }
}

/** This server closes every watch, and reports no revision for a deletion or a conflict. */
function toApiServerResult(f: string, result: OperationResult): OperationResult {
  if (f === 'watch') return { value: { events: result.value, opened: true } };
  return f === 'delete' || result.applied === false ? { ...result, value: null } : result;
}

function applyTransaction(draft: Draft, parts: readonly MicroOp[], absent: Json): OperationResult {
  const value = parts.map(([kind, key, its]): Json => {
    if (kind === 'r') return [kind, key, draft.get(key) ?? absent];
    draft.set(key, kind === 'append' ? [...listOrEmpty(draft.get(key)), its] : its);
    return [kind, key, its];
  });
  return { value };
}

function listOrEmpty(value: Json): readonly Json[] {
  return Array.isArray(value) ? value : [];
}

function stringOrEmpty(value: Json): string {
  return typeof value === 'string' ? value : '';
}
