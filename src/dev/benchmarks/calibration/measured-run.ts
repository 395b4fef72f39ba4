import { rmSync } from 'node:fs';
import http from 'node:http';
import type { HttpRequest } from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { readCpuNs } from '../../../lib/processes/group-cpu.ts';
import type { Metric } from './recorded-run.ts';
import { startRaftSystem } from '../raft/system.ts';

/** The number of writes that are sent in a closed loop to warm up the JIT compiler. */
const WARM_UP_WRITE_COUNT = 1000;
const WARM_UP_CONNECTIONS = 16;
const MEASURED_WRITE_COUNT = 300;
const WRITES_PER_SECOND = 150;
/** Elections are short, because every run starts with one. */
const FAST_ELECTION_SETTINGS = { 'raft.electionTimeout': '600..1200ms' };

export interface RunOptions {
  /** The data directory, which is removed after the run. */
  readonly directory: string;
  /** The extra share of CPU time that the nodes use, such as 0.1. */
  readonly slowDown: number;
}

/** Starts three nodes, and measures a fixed load of writes. */
export async function measureRun(
  options: RunOptions,
): Promise<Readonly<Record<Metric, number>> & { readonly seconds: number }> {
  const { directory, slowDown } = options;
  const beganMs = performance.now();
  const slower = new URL('./slower.ts', import.meta.url);
  slower.searchParams.set('share', String(slowDown));
  const execArgv = ['--import', slower.href];
  const cpu: number[] = [];
  let latencies: readonly number[];
  try {
    await using nodes = await startRaftSystem({
      directory,
      execArgv,
      settings: FAST_ELECTION_SETTINGS,
    });
    latencies = await sendAtFixedRate(await nodes.leaderUrl(), nodes.requestsFor('write'), () =>
      cpu.push(nodes.pids.reduce((ns, pid) => ns + readCpuNs(pid), 0) / 1000),
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const sorted = latencies.toSorted((a, b) => a - b);
  const quantile = (q: number): number =>
    defined(sorted[Math.floor(q * sorted.length)], 'no latencies');
  const [before, after] = cpu;
  return {
    cpuMicroseconds:
      (defined(after, 'no CPU sample') - defined(before, 'no CPU sample')) / sorted.length,
    p50Ms: quantile(0.5),
    p10Ms: quantile(0.1),
    seconds: (performance.now() - beganMs) / 1000,
  };
}

/**
 * Sends requests one at a time at a fixed rate. autocannon sends each second's requests in a burst,
 * which the leader would batch, lowering the cost of each.
 *
 * @param onMeasuring - called at the start and at the end of the measured interval
 * @returns the latencies in ms, from each request's due time
 * @throws if a response is not 200
 */
async function sendAtFixedRate(
  url: string,
  requests: readonly HttpRequest[],
  onMeasuring: () => void,
): Promise<readonly number[]> {
  const agent = new http.Agent({ keepAlive: true });
  const sendRequest = (i: number): Promise<void> =>
    sendHttpRequest(url, defined(requests[i % requests.length], 'no requests'), agent);
  try {
    const leadInOf = async (connection: number): Promise<void> => {
      for (let i = connection; i < WARM_UP_WRITE_COUNT; i += WARM_UP_CONNECTIONS)
        await sendRequest(i);
    };
    await Promise.all(Array.from({ length: WARM_UP_CONNECTIONS }, (_, i) => leadInOf(i)));
    const latencies: number[] = [];
    onMeasuring();
    const beginMs = performance.now();
    for (let i = 0; i < MEASURED_WRITE_COUNT; i++) {
      const dueMs = beginMs + (1000 * i) / WRITES_PER_SECOND;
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

function sendHttpRequest(url: string, request: HttpRequest, agent: http.Agent): Promise<void> {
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
