import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

export type MockRequestOutcome = 'succeeded' | 'refused' | 'closed' | 'ignored';

/** One request of the load, as the mock saw it. */
export interface MockRequestRecord {
  readonly arrivedMs: number;
  readonly outcome: MockRequestOutcome;
  /** Infinity while the request has no response. */
  endedMs: number;
}

/** Decides how the mock treats a request of the load. */
export type MockResponsePolicy = (request: {
  /** Counts the loads from 0. A load is a sequence of requests with the same HTTP method. */
  readonly load: number;
  /** Counts the requests of the load from 0. */
  readonly index: number;
  readonly sinceLoadBeganMs: number;
}) => { readonly outcome: MockRequestOutcome; readonly delayMs: number };

export interface RaftApiMock extends AsyncDisposable {
  readonly url: string;
  /** The requests of each load, in the order of their arrival. */
  readonly loads: readonly (readonly MockRequestRecord[])[];
}

const MOCK_LEADER_STATUS = {
  id: 'n1',
  role: 'leader',
  leader: 'n1',
  term: 1,
  commitIndex: 1,
  lastApplied: 1,
};
const BENCH_KEY_PATTERN = /bench-(?:cas-)?\d+$/;

/**
 * A linearizable store with the HTTP API of the reference node. `behaviour` applies to the keys of the
 * load of `gong bench`, and the mock logs those requests. Other keys are served at once.
 */
export async function startRaftApiMock(behaviour: MockResponsePolicy): Promise<RaftApiMock> {
  const values = new Map<string, unknown>();
  const loads: MockRequestRecord[][] = [];
  let lastMethod: string | undefined;

  function applyToStore(method: string | undefined, key: string, body: string): object {
    const before = values.get(key) ?? null;
    if (method === 'GET') return { value: before };
    const { value, from, to } = JSON.parse(body);
    const applied = method === 'PUT' || isDeepStrictEqual(before, from);
    if (applied) values.set(key, method === 'PUT' ? value : to);
    return { applied, value: values.get(key) ?? null };
  }

  async function serveRequest(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<unknown> {
    const { method, url = '' } = request;
    const reply = (status: number, body: object): unknown =>
      response.writeHead(status).end(JSON.stringify(body));
    const body = await text(request);
    if (url === '/status') return reply(200, MOCK_LEADER_STATUS);
    const key = /^\/kv\/([^/?]+)/.exec(url)?.[1];
    if (key === undefined) return reply(404, {});
    if (!BENCH_KEY_PATTERN.test(key)) return reply(200, applyToStore(method, key, body));

    if (method !== lastMethod) loads.push([]);
    lastMethod = method;
    const log = loads.at(-1) ?? [];
    const arrivedMs = performance.now();
    const { outcome, delayMs } = behaviour({
      load: loads.length - 1,
      index: log.length,
      sinceLoadBeganMs: arrivedMs - (log[0]?.arrivedMs ?? arrivedMs),
    });
    const entry: MockRequestRecord = { arrivedMs, outcome, endedMs: Infinity };
    log.push(entry);
    if (outcome === 'ignored') return undefined;
    await sleep(delayMs);
    entry.endedMs = performance.now();
    if (outcome === 'closed') return response.destroy();
    if (outcome === 'refused') return reply(503, { error: 'overloaded', definite: true });
    return reply(200, applyToStore(method, key, body));
  }

  // Without a keep-alive timeout, the only connections that close are those in the log.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    serveRequest(request, response).catch(() => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    loads,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await server[Symbol.asyncDispose]();
    },
  };
}
