import type { Client, Completion, Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';

type Json = Invocation['value'];

/** A buggy client falsifies one in this many operations. */
const OPERATIONS_PER_BUG = 50;

/** A bug injected into the clients. It works with any store, and shows what a run would detect. */
export interface ClientBug {
  readonly name: string;
  readonly clientSees: string;
  readonly source: string;
  /** Returns a fake completion that replaces the operation, or undefined to run it normally. */
  readonly fakeCompletion: (
    invocation: Invocation,
    memory: SharedReadHistory,
  ) => Extract<Completion, { readonly type: 'ok' }> | undefined;
  /** Modifies the value of a successful operation. */
  readonly distort?: (value: Json, memory: SharedReadHistory) => Json;
}

/** The state that all clients of a run share. */
class SharedReadHistory {
  /** The last two distinct read results of each key, oldest first. */
  readonly #values = new Map<string, Completion[]>();
  readonly #counts = new Map<string, number>();

  /** Returns true on every `OPERATIONS_PER_BUG`th call for an operation type. */
  isDue(f: string): boolean {
    const count = (this.#counts.get(f) ?? 0) + 1;
    this.#counts.set(f, count);
    return count % OPERATIONS_PER_BUG === 0;
  }

  recordRead({ key = '' }: Invocation, completion: Completion): void {
    if (completion.type !== 'ok') return;
    const seen = this.#values.get(key) ?? [];
    const last = seen.at(-1);
    const isNew = last?.type !== 'ok' || !isSameJson(last.value, completion.value);
    if (isNew) this.#values.set(key, [...seen, completion].slice(-2));
  }

  /** Returns the read result that preceded the key's current value. */
  previousRead({ key = '' }: Invocation): Extract<Completion, { readonly type: 'ok' }> | undefined {
    const [old, ...newer] = this.#values.get(key) ?? [];
    return newer.length > 0 && old?.type === 'ok' ? old : undefined;
  }
}

function isSameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

export const READ_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get']);
export const WRITE_FUNCTIONS: ReadonlySet<string> = new Set([
  'write',
  'put',
  'add',
  'append',
  'enqueue',
]);

const losesWrites: ClientBug = {
  name: 'client-loses-writes',
  clientSees: `one write in ${OPERATIONS_PER_BUG} is acknowledged but never reaches the store`,
  source: 'any store that acknowledges a write before storing it',
  fakeCompletion: ({ f, value }, memory) =>
    WRITE_FUNCTIONS.has(f) && memory.isDue(f) ? { type: 'ok', value } : undefined,
};

const readsStaleValues: ClientBug = {
  name: 'client-reads-old-values',
  clientSees: `one read in ${OPERATIONS_PER_BUG} returns an overwritten value`,
  source: 'any store that reads from a lagging replica',
  fakeCompletion(invocation, memory) {
    if (!READ_FUNCTIONS.has(invocation.f)) return undefined;
    const old = memory.previousRead(invocation);
    return old !== undefined && memory.isDue(invocation.f) ? old : undefined;
  },
};

/** Transaction workloads never write a negative number. */
const INVENTED_VALUE = -1;

/** The client bug for transactions. Weak isolation allows stale reads, but never this. */
export const INVENTED_VALUES_BUG: ClientBug = {
  name: 'client-invents-values',
  clientSees: `one read in ${OPERATIONS_PER_BUG} within transactions returns a value that was never written`,
  source: 'any store that corrupts data',
  fakeCompletion: () => undefined,
  distort(microOps, memory) {
    if (!Array.isArray(microOps)) return microOps;
    return microOps.map((microOp: Json): Json => {
      const isRead = Array.isArray(microOp) && (microOp[0] === 'r' || microOp[0] === 'read');
      if (!isRead || !memory.isDue('read')) return microOp;
      return microOp.with(
        2,
        Array.isArray(microOp[2]) ? [...microOp[2], INVENTED_VALUE] : INVENTED_VALUE,
      );
    });
  },
};

export const CLIENT_BUGS: ReadonlyMap<string, ClientBug> = new Map(
  [losesWrites, readsStaleValues, INVENTED_VALUES_BUG].map((bug) => [bug.name, bug]),
);

/** Wraps a target so that its clients have the bug. */
export function withClientBug(target: Target, { fakeCompletion, distort }: ClientBug): Target {
  const memory = new SharedReadHistory();
  return {
    ...target,
    connect(url, options): Client {
      const client = target.connect(url, options);
      return {
        async invoke(invocation, deadlineNs) {
          const faked = fakeCompletion(invocation, memory);
          if (faked !== undefined) return faked;
          const completion = await client.invoke(invocation, deadlineNs);
          if (READ_FUNCTIONS.has(invocation.f)) memory.recordRead(invocation, completion);
          if (distort === undefined || completion.type !== 'ok') return completion;
          return { ...completion, value: distort(completion.value, memory) };
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}
