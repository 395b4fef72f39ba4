import http from 'node:http';
import { defined } from '../../../lib/assert.ts';
import type { HttpRequest } from '../../../contracts/target.ts';

const LEAD_IN_CONNECTIONS = 16;

export interface PacedLoad {
  readonly url: string;
  readonly requests: readonly HttpRequest[];
  /** The number of requests that are sent in a closed loop to warm up the JIT compiler. */
  readonly leadIn: number;
  readonly counted: number;
  readonly perSecond: number;
  /** Called at the start and at the end of the measured interval. */
  readonly onMeasuring: () => void;
}

/**
 * Sends requests one at a time at a fixed rate. autocannon sends each second's requests in a burst,
 * which the leader would batch, lowering the cost of each.
 *
 * @returns the latencies in ms, from each request's due time
 * @throws if a response is not 200
 */
export async function sendPaced(load: PacedLoad): Promise<readonly number[]> {
  const { url, requests, leadIn, counted, perSecond, onMeasuring } = load;
  const agent = new http.Agent({ keepAlive: true });
  const sendRequest = (i: number): Promise<void> =>
    send(url, defined(requests[i % requests.length], 'not empty'), agent);
  try {
    const leadInOf = async (connection: number): Promise<void> => {
      for (let i = connection; i < leadIn; i += LEAD_IN_CONNECTIONS) await sendRequest(i);
    };
    await Promise.all(Array.from({ length: LEAD_IN_CONNECTIONS }, (_, i) => leadInOf(i)));
    const latencies: number[] = [];
    onMeasuring();
    const beginMs = performance.now();
    for (let i = 0; i < counted; i++) {
      const dueMs = beginMs + (1000 * i) / perSecond;
      const waitMs = dueMs - performance.now();
      if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs));
      await sendRequest(i);
      latencies.push(performance.now() - dueMs);
    }
    onMeasuring();
    return latencies;
  } finally {
    agent.destroy();
  }
}

function send(url: string, request: HttpRequest, agent: http.Agent): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const headers = {
    'content-type': 'application/json',
    'content-length': request.body?.length ?? 0,
  };
  http
    .request(url + request.path, { method: request.method, agent, headers }, (response) => {
      response.on('error', reject).on('end', resolve).resume();
      if (response.statusCode !== 200)
        reject(new Error(`${url} responded with ${response.statusCode}`));
    })
    .on('error', reject)
    .end(request.body);
  return promise;
}
