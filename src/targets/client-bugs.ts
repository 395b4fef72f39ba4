import type { Json } from '../../checker/index.ts';
import type { Client, Completion, Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';

type OkCompletion = Extract<Completion, { readonly type: 'ok' }>;

/** A buggy client falsifies one in this many operations. */
const FALSIFY_EVERY_NTH = 50;

/** A bug injected into the clients. It works with any store, and shows what a run would detect. */
export interface ClientBug {
  readonly name: string;
  readonly clientSees: string;
  readonly source: string;
  /** Returns a fake completion that replaces the operation, or undefined to run it normally. */
  readonly fakeCompletion?: (op: Invocation, state: ClientBugState) => OkCompletion | undefined;
  /** Modifies the value of a successful operation. */
  readonly distort?: (value: Json, state: ClientBugState) => Json;
}

/** The state that all clients of a run share. */
class ClientBugState {
  /** The last two distinct read results of each key, oldest first. */
  readonly #values = new Map<string, OkCompletion[]>();
  readonly #counts = new Map<string, number>();

  /** Counts the calls for each operation type, and returns true for every nth. */
  shouldFalsify(f: string): boolean {
    const count = (this.#counts.get(f) ?? 0) + 1;
    this.#counts.set(f, count);
    return count % FALSIFY_EVERY_NTH === 0;
  }

  recordRead({ key = '' }: Invocation, completion: Completion): void {
    if (completion.type !== 'ok') return;
    const seen = this.#values.get(key) ?? [];
    const last = seen.at(-1);
    const isNew =
      last === undefined || JSON.stringify(last.value) !== JSON.stringify(completion.value);
    if (isNew) this.#values.set(key, [...seen, completion].slice(-2));
  }

  /** Returns the read result that preceded the key's current value. */
  findStaleReadResult({ key = '' }: Invocation): OkCompletion | undefined {
    const [old, ...newer] = this.#values.get(key) ?? [];
    return newer.length > 0 ? old : undefined;
  }
}

export const READ_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get']);
export const WRITE_FUNCTIONS: ReadonlySet<string> = new Set([
  'write',
  'put',
  'add',
  'append',
  'enqueue',
  'upload',
]);

const losesWrites: ClientBug = {
  name: 'client-loses-writes',
  clientSees: `one write in ${FALSIFY_EVERY_NTH} is acknowledged but never reaches the store`,
  source: 'any store that acknowledges a write before storing it',
  fakeCompletion: ({ f, value }, state) =>
    WRITE_FUNCTIONS.has(f) && state.shouldFalsify(f) ? { type: 'ok', value } : undefined,
};

const readsStaleValues: ClientBug = {
  name: 'client-reads-old-values',
  clientSees: `one read in ${FALSIFY_EVERY_NTH} returns an overwritten value`,
  source: 'any store that reads from a lagging replica',
  fakeCompletion(invocation, state) {
    if (!READ_FUNCTIONS.has(invocation.f)) return undefined;
    const old = state.findStaleReadResult(invocation);
    return old !== undefined && state.shouldFalsify(invocation.f) ? old : undefined;
  },
};

/** Transaction workloads never write a negative number. */
const NEVER_WRITTEN_VALUE = -1;

/** The client bug for transactions. Weak isolation allows stale reads, but never this. */
export const INVENTED_VALUES_BUG: ClientBug = {
  name: 'client-invents-values',
  clientSees: `one read in ${FALSIFY_EVERY_NTH} within transactions returns a value that was never written`,
  source: 'any store that corrupts data',
  distort(microOps, state) {
    if (!Array.isArray(microOps)) return microOps;
    return microOps.map((microOp: Json): Json => {
      const isRead = Array.isArray(microOp) && (microOp[0] === 'r' || microOp[0] === 'read');
      if (!isRead || !state.shouldFalsify('read')) return microOp;
      const read: Json | undefined = microOp[2];
      const forged = Array.isArray(read) ? [...read, NEVER_WRITTEN_VALUE] : NEVER_WRITTEN_VALUE;
      return microOp.with(2, forged);
    });
  },
};

export const CLIENT_BUGS: ReadonlyMap<string, ClientBug> = new Map(
  [losesWrites, readsStaleValues, INVENTED_VALUES_BUG].map((bug) => [bug.name, bug]),
);

export function isClientBug(bug: { readonly name: string }): bug is ClientBug {
  return CLIENT_BUGS.has(bug.name);
}

/** Wraps a target so that its clients have the bug. */
export function withClientBug(target: Target, { fakeCompletion, distort }: ClientBug): Target {
  const state = new ClientBugState();
  return {
    ...target,
    connect(url, options, nodeUrls): Client {
      const client = target.connect(url, options, nodeUrls);
      return {
        async invoke(invocation, deadlineNs) {
          const faked = fakeCompletion?.(invocation, state);
          if (faked !== undefined) return faked;
          const completion = await client.invoke(invocation, deadlineNs);
          if (READ_FUNCTIONS.has(invocation.f)) state.recordRead(invocation, completion);
          if (distort === undefined || completion.type !== 'ok') return completion;
          return { ...completion, value: distort(completion.value, state) };
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}
