import type { Json } from '../history/history.ts';
import { asObjectOrEmpty } from '../history/json.ts';
import type { StoredObject, WatchEvent, WriteRequest } from '../models/kubernetes/calls.ts';
import type { ObjectSimulation } from './object-simulation.ts';

/** The bugs that can be injected into a `ReferenceNamespace`. */
export const INJECTABLE_BUG_NAMES: readonly string[] = [
  'stale-list',
  'list-of-another-revision',
  'event-skipped',
  'event-twice',
  'events-swapped',
  'event-invented',
  'resumed-too-early',
  'guard-ignored',
  'refused-without-reason',
  'lost-write',
  'deleted-by-nobody',
  'lease-outlived',
];

interface NamespaceResponse {
  readonly value: Json;
  readonly applied?: boolean;
}

/** The number of calls after which a lease with a time limit expires. */
const LEASE_LIFETIME_CALLS = 6;

/** Everything that a namespace stores. */
export type NamespaceState = {
  readonly log: readonly WatchEvent[];
  /** The number of the call at which each live lease expires, or null if it never does. */
  readonly leases: Readonly<Record<string, number | null>>;
  readonly revision: number;
  readonly calls: number;
};

const EMPTY_STATE: NamespaceState = { log: [], leases: {}, revision: 1, calls: 0 };

/** A reference implementation of a Kubernetes namespace, independent of the checker's model. */
export class ReferenceNamespace {
  readonly #isDue: (flaw: string) => boolean;
  readonly #log: WatchEvent[];
  readonly #leases: Map<string, number | null>;
  #revision: number;
  #calls: number;

  /** @param isDue - returns true if the named bug should trigger now */
  constructor(isDue: (flaw: string) => boolean, state: NamespaceState = EMPTY_STATE) {
    this.#isDue = isDue;
    this.#log = [...state.log];
    this.#leases = new Map(Object.entries(state.leases));
    this.#revision = state.revision;
    this.#calls = state.calls;
  }

  get state(): NamespaceState {
    const leases = Object.fromEntries(this.#leases);
    return { log: [...this.#log], leases, revision: this.#revision, calls: this.#calls };
  }

  /**
   * Executes a request. Returns undefined, with no effect, if the request names no live lease.
   *
   * @param newLease - the id that a `grant` returns
   */
  call(
    f: string,
    input: Json,
    newLease: string = String(this.#calls + 1),
  ): NamespaceResponse | undefined {
    // Other namespaces consume revisions too.
    if (++this.#calls % 3 === 0) this.#revision++;
    for (const [lease, end] of this.#leases) if (end === this.#calls) this.#endLease(lease);
    if (this.#isDue('deleted-by-nobody'))
      this.#removeObjects(this.#objectsAtRevision(Infinity).slice(0, 1));
    switch (f) {
      case 'list':
        return { value: this.#listObjects() };
      case 'watch': {
        const { after, until = 0 } = asObjectOrEmpty(input);
        return { value: this.#watchFromRevision(Number(after), Number(until)) };
      }
      case 'grant':
        this.#leases.set(newLease, input === null ? null : this.#calls + LEASE_LIFETIME_CALLS);
        return { value: newLease };
      case 'revoke':
        if (!this.#isDue('lease-outlived')) this.#endLease(input as string);
        return { value: { revision: this.#revision } };
      default:
        return this.#writeObject(input as WriteRequest);
    }
  }

  #objectsAtRevision(revision: number): readonly StoredObject[] {
    const objects = new Map<string, StoredObject>();
    for (const { previous: _, ...object } of this.#log) {
      if (object.mod <= revision) objects.set(object.name, object);
    }
    return [...objects.values()].filter(({ value }) => value !== null);
  }

  #listObjects(): Json {
    const old = Math.max(1, this.#revision - 4);
    const revision = this.#isDue('stale-list') ? old : this.#revision;
    return {
      revision,
      objects: this.#objectsAtRevision(this.#isDue('list-of-another-revision') ? old : revision),
    };
  }

  #watchFromRevision(after: number, awaited: number): Json {
    const from = this.#isDue('resumed-too-early') ? after : after + 1;
    const [first, ...rest] = this.#log.filter(({ mod }) => mod >= from);
    if (first === undefined) return [];
    if (this.#isDue('event-skipped')) return rest;
    if (this.#isDue('event-twice')) return [first, first, ...rest];
    if (this.#isDue('events-swapped')) return [...rest, first];
    if (this.#isDue('event-invented')) {
      return [first, ...rest, { name: 'z', value: -1, mod: ++this.#revision, previous: 0 }];
    }
    // A watch may lag behind the current revision.
    const until = Math.max(awaited, this.#revision - (this.#calls % 2));
    return [first, ...rest].filter(({ mod }) => mod <= until);
  }

  #writeObject(request: WriteRequest): NamespaceResponse | undefined {
    const { name, mod = 0, value = null, lease } = request;
    const objects = this.#objectsAtRevision(Infinity).filter((one) => one.name === name);
    const previous = objects[0]?.mod ?? 0;
    if (previous === mod ? this.#isDue('refused-without-reason') : !this.#isDue('guard-ignored')) {
      return { value: { revision: this.#revision, objects }, applied: false };
    }
    if (lease !== undefined && !this.#leases.has(lease)) return undefined;
    const event = { name, value, previous, mod: ++this.#revision };
    if (!this.#isDue('lost-write'))
      this.#log.push(lease === undefined ? event : { ...event, lease });
    return { value: { revision: this.#revision } };
  }

  #endLease(lease: string): void {
    this.#leases.delete(lease);
    this.#removeObjects(this.#objectsAtRevision(Infinity).filter((one) => one.lease === lease));
  }

  #removeObjects(objects: readonly StoredObject[]): void {
    if (objects.length > 0) this.#revision++;
    for (const { name, mod: previous } of objects) {
      this.#log.push({ name, value: null, previous, mod: this.#revision });
    }
  }
}

/** Simulates clients of one Kubernetes namespace, which use revisions and leases from recent responses. */
export function namespaceSimulation(
  isDue: (flaw: string) => boolean = () => false,
): ObjectSimulation {
  const namespace = new ReferenceNamespace(isDue);
  const mods = new Map<Json | undefined, Json>();
  let leased: Readonly<Record<string, Json>> = {};
  return {
    createObject: () => ({
      call(f, value) {
        const done = namespace.call(f, value);
        if (done === undefined) return { type: 'fail', value };
        if (f === 'grant') leased = { lease: done.value, expires: value !== null };
        const { revision = 1 } = asObjectOrEmpty(done.value);
        if (done.applied !== false) mods.set(asObjectOrEmpty(value)['name'], revision);
        return { type: 'ok', ...done };
      },
    }),
    generateCall({ random, below, value }) {
      const name = below(2) === 0 ? 'a' : 'b';
      const mod = mods.get(name) ?? 1;
      const drawn = random();
      if (drawn < 0.15) return { f: 'list', value: null };
      if (drawn < 0.3) return { f: 'watch', value: { after: below(8) } };
      if (drawn < 0.4) return { f: 'grant', value: below(2) === 0 ? null : 1 };
      if (drawn < 0.47) return { f: 'revoke', value: leased['lease'] ?? 'none' };
      if (drawn < 0.57) return { f: 'delete', value: { name, mod } };
      const put = { name, value: value(), ...(below(2) === 0 ? leased : {}) };
      return drawn < 0.8 ? { f: 'create', value: put } : { f: 'update', value: { ...put, mod } };
    },
  };
}

/** Returns a slightly wrong response, which lacks its first event or has an older revision. */
export function perturbNamespaceResponse(response: Json): Json {
  if (Array.isArray(response)) return response.slice(1);
  const { revision, ...rest } = asObjectOrEmpty(response);
  return typeof revision === 'number' ? { ...rest, revision: Math.max(1, revision - 3) } : response;
}
