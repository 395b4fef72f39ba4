import type { Completion } from '../../../contracts/client.ts';
import { Connection } from '../../http/connection.ts';
import { type Access, headersOf } from '../access.ts';
import { type Fields, fieldsOf, numberOf, recordsOf } from '../gateway.ts';
import { under } from '../requests.ts';
import { streamWatch } from '../watch-stream.ts';
import { type Stored, storedOf } from './requests.ts';

/** Like etcd's own error it contains "compacted", which makes the workload list again. */
const COMPACTED = 'the revisions of the watch were compacted';

/**
 * One watch of a namespace, which stays open between operations. It hands on events as they came:
 * whether they are right is for the checker to say.
 */
export class Informer implements AsyncDisposable {
  readonly #namespace: string;
  readonly #connection: Connection;
  readonly #events: (Stored & { readonly previous: number })[] = [];
  /** The revision up to which events were handed on. */
  #position: number;
  #ended: string | undefined;
  #onChange: (() => void) | undefined;

  constructor(
    url: string,
    access: Access,
    { namespace, after }: { readonly namespace: string; readonly after: number },
  ) {
    this.#namespace = namespace;
    this.#position = after;
    this.#connection = new Connection(url, access.tls);
    streamWatch(this.#connection, {
      request: { ...under(namespace), start_revision: String(after + 1), prev_kv: true },
      headers: headersOf(access, url),
      onResult: (result) => this.#receive(result),
      onEnd: (reason) => this.#end(reason),
    });
  }

  /** Whether this watch can deliver what follows that revision. */
  continues(after: number): boolean {
    return after === this.#position && (this.#ended === undefined || this.#events.length > 0);
  }

  /** Waits for an event of revision `until` or later. Returns the events that came, even if that one did not. */
  async take(until: number, deadlineNs: number): Promise<Completion> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, deadlineNs / 1e6);
    this.#onChange = () => {
      if (this.#ended !== undefined || this.#events.some(({ mod }) => mod >= until)) resolve();
    };
    this.#onChange();
    await promise;
    clearTimeout(timer);
    const events = this.#events.splice(0);
    const last = events.at(-1);
    // A watch changes nothing. Without events it proves nothing, so it does not count as ok.
    if (last === undefined) return { type: 'fail', error: this.#ended ?? 'no event in time' };
    this.#position = last.mod;
    return { type: 'ok', value: events };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }

  #receive(result: Fields): void {
    if (this.#ended !== undefined) return;
    const events = recordsOf(result['events']);
    // etcd leaves out a previous version that was compacted. Only a creation has none anyway.
    const lacksPrevious = ({ kv, prev_kv }: Fields): boolean =>
      fieldsOf(prev_kv) === undefined && numberOf(fieldsOf(kv)?.['version']) !== 1;
    if (numberOf(result['compact_revision']) > 0 || events.some(lacksPrevious)) {
      return this.#end(COMPACTED);
    }
    for (const { type, kv, prev_kv } of events) {
      this.#events.push({
        ...storedOf(this.#namespace, fieldsOf(kv) ?? {}),
        ...(type === 'DELETE' ? { value: null } : {}),
        previous: numberOf(fieldsOf(prev_kv)?.['mod_revision']),
      });
    }
    this.#onChange?.();
  }

  #end(reason: string): void {
    this.#ended ??= reason;
    void this[Symbol.asyncDispose]();
    this.#onChange?.();
  }
}
