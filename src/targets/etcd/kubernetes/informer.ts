import type { Completion } from '../../../contracts/client.ts';
import { Connection } from '../../http/connection.ts';
import { type EtcdCredentials, authHeaders } from '../access.ts';
import { type JsonFields, asFields, asNumber, asRecords } from '../gateway.ts';
import { prefixRange } from '../requests.ts';
import { streamWatch } from '../watch-stream.ts';
import { type StoredObject, parseStoredObject } from './requests.ts';

/** This must contain "compacted", like etcd's own error, to make the workload list again. */
const COMPACTED = 'the revisions of the watch were compacted';

/** A namespace watch that stays open between operations. Events are passed on unvalidated. */
export class Informer implements AsyncDisposable {
  readonly #namespace: string;
  readonly #connection: Connection;
  readonly #events: (StoredObject & { readonly previous: number })[] = [];
  /** The revision up to which events have been returned. */
  #position: number;
  #ended: string | undefined;
  #onChange: (() => void) | undefined;

  constructor(
    url: string,
    access: EtcdCredentials,
    { namespace, after }: { readonly namespace: string; readonly after: number },
  ) {
    this.#namespace = namespace;
    this.#position = after;
    this.#connection = new Connection(url, access.tls);
    streamWatch(this.#connection, {
      request: { ...prefixRange(namespace), start_revision: String(after + 1), prev_kv: true },
      headers: authHeaders(access, url),
      onResult: (result) => this.#receive(result),
      onEnd: (reason) => this.#end(reason),
    });
  }

  /** Returns whether this watch can deliver the events after the given revision. */
  continues(after: number): boolean {
    return after === this.#position && (this.#ended === undefined || this.#events.length > 0);
  }

  /** Waits for an event at or after revision `until`, or a timeout. Returns the events so far. */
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
    // A watch has no side effects, and without events it proves nothing, so it counts as failed.
    if (last === undefined)
      return { type: 'fail', error: this.#ended ?? 'timed out waiting for an event' };
    this.#position = last.mod;
    return { type: 'ok', value: events };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }

  #receive(result: JsonFields): void {
    if (this.#ended !== undefined) return;
    const events = asRecords(result['events']);
    // etcd omits a previous version that was compacted. Otherwise only a creation lacks one.
    const lacksPrevious = ({ kv, prev_kv }: JsonFields): boolean =>
      asFields(prev_kv) === undefined && asNumber(asFields(kv)?.['version']) !== 1;
    if (asNumber(result['compact_revision']) > 0 || events.some(lacksPrevious)) {
      return this.#end(COMPACTED);
    }
    for (const { type, kv, prev_kv } of events) {
      this.#events.push({
        ...parseStoredObject(this.#namespace, asFields(kv) ?? {}),
        ...(type === 'DELETE' ? { value: null } : {}),
        previous: asNumber(asFields(prev_kv)?.['mod_revision']),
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
