import type { Client, Completion, Invocation } from '../contracts/client.ts';
import type { Target } from '../contracts/target.ts';

type Json = Invocation['value'];

/** A buggy client falsifies one in this many operations. */
const EVERY = 50;

/** A bug injected into the clients. It works with any store, and shows what a run would detect. */
export interface ClientBug {
  readonly name: string;
  readonly clientSees: string;
  readonly source: string;
  /** Returns a fake completion that replaces the operation, or undefined to run it normally. */
  readonly lie: (
    invocation: Invocation,
    memory: Memory,
  ) => Extract<Completion, { readonly type: 'ok' }> | undefined;
  /** Modifies the value of a successful operation. */
  readonly distort?: (value: Json, memory: Memory) => Json;
}

/** The state that all clients of a run share. */
class Memory {
  /** The last two distinct read results of each key, oldest first. */
  readonly #values = new Map<string, Completion[]>();
  readonly #counts = new Map<string, number>();

  /** Returns true on every `BUG_PERIOD`th call for an operation type. */
  isDue(f: string): boolean {
    const count = (this.#counts.get(f) ?? 0) + 1;
    this.#counts.set(f, count);
    return count % EVERY === 0;
  }

  note({ key = '' }: Invocation, completion: Completion): void {
    if (completion.type !== 'ok') return;
    const seen = this.#values.get(key) ?? [];
    const last = seen.at(-1);
    const isNew = last?.type !== 'ok' || !isSame(last.value, completion.value);
    if (isNew) this.#values.set(key, [...seen, completion].slice(-2));
  }

  /** Returns the read result that preceded the key's current value. */
  before({ key = '' }: Invocation): Extract<Completion, { readonly type: 'ok' }> | undefined {
    const [old, ...newer] = this.#values.get(key) ?? [];
    return newer.length > 0 && old?.type === 'ok' ? old : undefined;
  }
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

export const READS: ReadonlySet<string> = new Set(['read', 'get']);
export const WRITES: ReadonlySet<string> = new Set(['write', 'put', 'add', 'append', 'enqueue']);

const losesWrites: ClientBug = {
  name: 'client-loses-writes',
  clientSees: `one write in ${EVERY} is acknowledged but never reaches the store`,
  source: 'any store that acknowledges a write before storing it',
  lie: ({ f, value }, memory) =>
    WRITES.has(f) && memory.isDue(f) ? { type: 'ok', value } : undefined,
};

const readsOld: ClientBug = {
  name: 'client-reads-old-values',
  clientSees: `one read in ${EVERY} returns an overwritten value`,
  source: 'any store that reads from a lagging replica',
  lie(invocation, memory) {
    if (!READS.has(invocation.f)) return undefined;
    const old = memory.before(invocation);
    return old !== undefined && memory.isDue(invocation.f) ? old : undefined;
  },
};

/** Transaction workloads never write a negative number. */
const INVENTED = -1;

/** The client bug for transactions. Weak isolation allows stale reads, but never this. */
export const INVENTS_VALUES: ClientBug = {
  name: 'client-invents-values',
  clientSees: `one read in ${EVERY} within transactions returns a value that was never written`,
  source: 'any store that corrupts data',
  lie: () => undefined,
  distort(parts, memory) {
    if (!Array.isArray(parts)) return parts;
    return parts.map((part: Json): Json => {
      const isRead = Array.isArray(part) && (part[0] === 'r' || part[0] === 'read');
      if (!isRead || !memory.isDue('read')) return part;
      return part.with(2, Array.isArray(part[2]) ? [...part[2], INVENTED] : INVENTED);
    });
  },
};

export const CLIENT_BUGS: ReadonlyMap<string, ClientBug> = new Map(
  [losesWrites, readsOld, INVENTS_VALUES].map((bug) => [bug.name, bug]),
);

/** Wraps a target so that its clients have the bug. */
export function withClientBug(target: Target, { lie, distort }: ClientBug): Target {
  const memory = new Memory();
  return {
    ...target,
    connect(url, options): Client {
      const client = target.connect(url, options);
      return {
        async invoke(invocation, deadlineNs) {
          const lied = lie(invocation, memory);
          if (lied !== undefined) return lied;
          const completion = await client.invoke(invocation, deadlineNs);
          if (READS.has(invocation.f)) memory.note(invocation, completion);
          if (distort === undefined || completion.type !== 'ok') return completion;
          return { ...completion, value: distort(completion.value, memory) };
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}
