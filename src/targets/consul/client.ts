import type { Client, Served } from '../../contracts/client.ts';
import type { ConnectOptions, HttpRequest } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import { type Call, callOf } from '../../raft/client/calls.ts';
import { type Attempted, completionAs } from '../../raft/client/session-client.ts';
import { Connection } from '../http/connection.ts';
import { Api, done, pathOf, unexpected } from './api.ts';
import { Locks } from './locks.ts';

const CONFLICT: Attempted = {
  type: 'refused',
  error: 'somebody else changed the key after it was read',
};

/** What a client needs to know about its server. */
export interface Server {
  /** Who answers stale reads. Any other request may be handed on to the leader. */
  readonly nameOf: () => string | undefined;
  /** The shortest time to live that it accepts for a session. */
  readonly sessionSecondsMin: number;
}

export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  server: Server,
): Client {
  const connection = new Connection(url);
  const requests = new Requests(new Api(connection), readMode, server);
  return {
    async invoke(invocation, deadlineNs) {
      const call = callOf(model, invocation);
      const attempted =
        call === undefined
          ? undefined
          : requests.attempt(call, performance.now() + deadlineNs / 1e6);
      if (attempted === undefined) throw notKnown(invocation.f, model);
      return completionAs(model, invocation, await attempted);
    },
    [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
  };
}

class Requests {
  readonly #api: Api;
  readonly #locks: Locks;
  readonly #readMode: string;
  readonly #nameOf: () => string | undefined;

  constructor(api: Api, readMode: string, { nameOf, sessionSecondsMin }: Server) {
    this.#api = api;
    this.#locks = new Locks(api, sessionSecondsMin);
    this.#readMode = readMode;
    this.#nameOf = nameOf;
  }

  /** Undefined for what Consul's keys cannot do. */
  attempt(call: Call, endMs: number): Promise<Attempted> | undefined {
    if (call.type === 'read') return call.of === 'value' ? this.#read(call.key, endMs) : undefined;
    const { command } = call;
    if (command.type === 'put') return this.#change(putOf(command.key, command.value), endMs);
    if (command.type === 'delete') return this.#change(deletionOf(command.key), endMs);
    if (command.type === 'acquire' || command.type === 'renew' || command.type === 'release') {
      return this.#locks.attempt(command, endMs);
    }
    return command.type === 'cas' ? this.#compareAndSet(command, endMs) : undefined;
  }

  async #read(key: string, endMs: number): Promise<Attempted> {
    const read = await this.#api.entry(key, this.#readMode, endMs);
    if ('error' in read) return read;
    const name = this.#readMode === 'stale' ? this.#nameOf() : undefined;
    const served: Served = name === undefined ? {} : { servedBy: name };
    return { type: 'ok', value: read.value, applied: true, served };
  }

  /** A write without a condition. */
  async #change(request: HttpRequest, endMs: number): Promise<Attempted> {
    const answer = await this.#api.ask(request, endMs);
    if (answer.type !== 'answer') return answer;
    if (answer.body.trim() === 'true') return done(true);
    return unexpected(answer.body);
  }

  /**
   * Consul compares the number of the last change, and not the value. So the value is read first, always
   * `consistent`: what is found there is an observation. Neither request is repeated.
   */
  async #compareAndSet(
    {
      key,
      from,
      to,
    }: { readonly key: string; readonly from: string | null; readonly to: string | null },
    endMs: number,
  ): Promise<Attempted> {
    const read = await this.#api.entry(key, 'consistent', endMs);
    // Only a read came to nothing: the key was not to be changed yet.
    if ('error' in read) return { type: 'refused', error: `not compared: ${read.error}` };
    if (read.value !== from) return done(false);
    if (to === null)
      return from === null ? done(true) : this.#deleteVersion(key, read.modifyIndex, endMs);
    const request = putOf(key, to);
    const path = `${request.path}?cas=${read.modifyIndex}`;
    const answer = await this.#api.ask({ ...request, path }, endMs);
    if (answer.type !== 'answer') return answer;
    if (answer.body.trim() === 'true') return done(true);
    return answer.body.trim() === 'false' ? CONFLICT : unexpected(answer.body);
  }

  /**
   * `DELETE ?cas=` also returns true when the key is already gone (`kvsDeleteCASTxn`), so two clients could
   * both delete one version. `check-index` fails for a missing key.
   */
  async #deleteVersion(Key: string, Index: number, endMs: number): Promise<Attempted> {
    const operations = [
      { Verb: 'check-index', Key, Index },
      { Verb: 'delete', Key },
    ];
    const result = await this.#api.transact(operations, endMs);
    if (result.type === 'committed') return done(true);
    return result.type === 'rolled-back' ? CONFLICT : result;
  }
}

function putOf(key: string, body: string): HttpRequest {
  return { method: 'PUT', path: pathOf(key), body };
}

function deletionOf(key: string): HttpRequest {
  return { method: 'DELETE', path: pathOf(key) };
}

function notKnown(f: string, model: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E404',
    what: `the consul target cannot ${f} as a ${model}`,
    why: 'its clients read, write, compare and lock single keys',
    fix: 'choose a workload of these: gong workloads',
  });
}
