import type { Completion } from '../../../contracts/client.ts';
import { Connection } from '../../http/connection.ts';
import { type Access, headersOf } from '../access.ts';
import { type Fields, fieldsOf, numberOf, recordsOf } from '../gateway.ts';
import { under } from '../requests.ts';
import { streamWatch } from '../watch-stream.ts';
import { type Stored, storedOf } from './requests.ts';

/** This must contain "compacted", like etcd's own error, to make the workload list again. */
const COMPACTED = 'the revisions of the watch were compacted';

/** A namespace watch that stays open between operations. Events are passed on unvalidated. */
export class Informer implements AsyncDisposable {
  readonly #namespace: string;
  readonly #connection: Connection;
  readonly #events: (Stored & { readonly previous: number })[] = [];
  /** The revision up to which events have been returned. */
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

  #receive(result: Fields): void {
    if (this.#ended !== undefined) return;
    const events = recordsOf(result['events']);
    // etcd omits a previous version that was compacted. Otherwise only a creation lacks one.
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
