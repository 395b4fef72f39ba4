import http from 'node:http';
import { defined } from '../../../lib/assert.ts';
import type { PreparedRequest } from '../raft/system.ts';

/** On the way at once in the lead-in. */
const LEAD_IN_CONNECTIONS = 16;

export interface PacedLoad {
  readonly url: string;
  readonly requests: readonly PreparedRequest[];
  /** Sent as fast as they are answered, so that compilers have seen them before it counts. */
  readonly leadIn: number;
  readonly counted: number;
  readonly perSecond: number;
  /** Called when it begins to count, and at the end. */
  readonly onMeasuring: () => void;
}

/**
 * Sends requests at a fixed rate, one at a time: of those that wait together a leader makes one write, and
 * then each costs less. (autocannon sends those of a second all at once.)
 *
 * @returns latencies in ms from the moment at which each request was due
 * @throws Error when an answer is not 200
 */
export async function sendPaced(load: PacedLoad): Promise<readonly number[]> {
  const { url, requests, leadIn, counted, perSecond, onMeasuring } = load;
  const agent = new http.Agent({ keepAlive: true });
  const ask = (i: number): Promise<void> =>
    send(url, defined(requests[i % requests.length], 'not empty'), agent);
  try {
    const leadInOf = async (connection: number): Promise<void> => {
      for (let i = connection; i < leadIn; i += LEAD_IN_CONNECTIONS) await ask(i);
    };
    await Promise.all(Array.from({ length: LEAD_IN_CONNECTIONS }, (_, i) => leadInOf(i)));
    const latencies: number[] = [];
    onMeasuring();
    const beginMs = performance.now();
    for (let i = 0; i < counted; i++) {
      const dueMs = beginMs + (1000 * i) / perSecond;
      const waitMs = dueMs - performance.now();
      if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs));
      await ask(i);
      latencies.push(performance.now() - dueMs);
    }
    onMeasuring();
    return latencies;
  } finally {
    agent.destroy();
  }
}

function send(url: string, request: PreparedRequest, agent: http.Agent): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const headers = {
    'content-type': 'application/json',
    'content-length': request.body?.length ?? 0,
  };
  http
    .request(url + request.path, { method: request.method, agent, headers }, (response) => {
      response.on('error', reject).on('end', resolve).resume();
      if (response.statusCode !== 200) reject(new Error(`${url} answers ${response.statusCode}`));
    })
    .on('error', reject)
    .end(request.body);
  return promise;
}
