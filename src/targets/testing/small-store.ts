import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The bugs to plant in a small store. By default there are none. */
export interface PlantedStoreBugs {
  /** Every nth write is acknowledged but lost. */
  readonly loseEvery?: number;
  /** Every `everyMs`, the store stalls for `forMs` and then handles queued requests in order. */
  readonly stall?: { readonly everyMs: number; readonly forMs: number };
  /** The duration of each operation, so that the clients and not the machine limit the rate. */
  readonly serviceMs?: number;
  /** The store responds to every request with this text and status 200. */
  readonly garbage?: string;
  /** The store accepts requests and never responds. */
  readonly hang?: boolean;
  /** The process exits in the middle of a response after this many operations. */
  readonly dieAfter?: number;
}

/** The store's own request counts, for comparison with a history. */
export interface StoreRequestCounts {
  readonly reads: number;
  readonly writes: number;
  readonly cas: number;
}

export interface RunningTestStore extends AsyncDisposable {
  readonly url: string;
  readonly counts: () => StoreRequestCounts;
}

/**
 * Starts an in-memory HTTP key-value store that stands in for a user's system. It is linearizable
 * unless a bug is planted.
 *
 * - `GET /kv/KEY`: 200 with the value as text, or 404
 * - `PUT /kv/KEY`: stores the body, 204
 * - `POST /kv/KEY/cas` with `{"from":TEXT|null,"to":TEXT}`: `{"applied":true|false}`
 * - `GET /health`: `{"reads":N,"writes":N,"cas":N}`
 */
export async function startSmallStore(
  port: number = 0,
  planted: PlantedStoreBugs = {},
): Promise<RunningTestStore> {
  const store = new Store(planted);
  const server = createServer((request, response) => store.serveRequest(request, response));
  server.keepAliveTimeout = 60_000;
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    counts: () => ({ ...store.counts }),
    async [Symbol.asyncDispose]() {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

class Store {
  readonly counts: { reads: number; writes: number; cas: number } = { reads: 0, writes: 0, cas: 0 };
  readonly #planted: PlantedStoreBugs;
  readonly #values = new Map<string, string>();
  readonly #startedMs = performance.now();
  #operations = 0;

  constructor(planted: PlantedStoreBugs) {
    this.#planted = planted;
  }

  serveRequest(request: IncomingMessage, response: ServerResponse): void {
    const { hang = false, garbage, dieAfter = Infinity } = this.#planted;
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('error', () => {});
    request.on('end', () => {
      if (hang) return;
      if (garbage !== undefined) {
        response.end(garbage);
        return;
      }
      const act = (): void => {
        const result = this.#applyOperation(request, Buffer.concat(chunks).toString('utf8'));
        response.writeHead(result.status, { 'content-type': 'text/plain' });
        if (this.#operations >= dieAfter) {
          response.write('', () => process.exit(1));
        } else response.end(result.body ?? '');
      };
      const waitMs = this.#remainingStallMs() + (this.#planted.serviceMs ?? 0);
      if (waitMs === 0) act();
      else setTimeout(act, waitMs);
    });
  }

  #applyOperation(request: IncomingMessage, body: string): { status: number; body?: string } {
    const [, route, key = '', verb] = (request.url ?? '').split('/');
    if (route === 'health') return { status: 200, body: JSON.stringify(this.counts) };
    if (route !== 'kv' || key === '') return { status: 400 };
    this.#operations++;
    if (request.method === 'GET') {
      this.counts.reads++;
      const value = this.#values.get(key);
      return value === undefined ? { status: 404 } : { status: 200, body: value };
    }
    if (request.method === 'PUT') {
      this.counts.writes++;
      if (!this.#shouldDropWrite()) this.#values.set(key, body);
      return { status: 204 };
    }
    if (request.method !== 'POST' || verb !== 'cas') return { status: 400 };
    this.counts.cas++;
    const { from, to } = JSON.parse(body) as { from: string | null; to: string };
    const applied = (this.#values.get(key) ?? null) === from;
    if (applied) this.#values.set(key, to);
    return { status: 200, body: JSON.stringify({ applied }) };
  }

  #shouldDropWrite(): boolean {
    const { loseEvery } = this.#planted;
    return loseEvery !== undefined && this.counts.writes % loseEvery === 0;
  }

  #remainingStallMs(): number {
    const { stall } = this.#planted;
    if (stall === undefined) return 0;
    const phaseMs = (performance.now() - this.#startedMs) % stall.everyMs;
    // The stall is at the end of each period, so that a run can start.
    return phaseMs < stall.everyMs - stall.forMs ? 0 : stall.everyMs - phaseMs;
  }
}
