import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { defined } from '../../../lib/assert.ts';
import { type NodeProcess, NodeProcesses } from '../../../raft/node/testing/node-processes.ts';
import { type FuzzOptions, type FuzzReport, OutcomeTally } from './target.ts';

/** The limit is far above the need of a few thousand keys, and far below the size of a leak. */
const MEMORY_BYTES_MAX = 600 * 1024 * 1024;
const HANG_TIMEOUT_MS = 20_000;
const NODE_IDS = ['n1', 'n2', 'n3'];
const CLUSTER_AUTH_TOKEN = 'the-token-of-a-cluster-that-is-fuzzed';
const PAUSE_BETWEEN_WRITES_MS = 20;

/**
 * Three node processes with a client that writes continuously. Whatever the fuzzer sends, the nodes
 * must keep running and lose no acknowledged write.
 */
export class FuzzedProcessCluster implements AsyncDisposable {
  readonly #processes: NodeProcesses;
  readonly token: string | undefined;
  readonly #acknowledged = new Map<string, string>();
  readonly #end = new AbortController();
  readonly #writer: Promise<void>;
  #memoryBytesMax = 0;

  private constructor(processes: NodeProcesses, token: string | undefined) {
    this.#processes = processes;
    this.token = token;
    this.#writer = this.#writeContinuously();
  }

  static async start(options: { readonly hasToken: boolean }): Promise<FuzzedProcessCluster> {
    const directory = fs.mkdtempSync('/tmp/gong-fuzz-');
    const file = path.join(directory, 'token');
    fs.writeFileSync(file, CLUSTER_AUTH_TOKEN);
    const more = options.hasToken ? [`--token-file=${file}`] : [];
    try {
      const processes = await NodeProcesses.start(NODE_IDS, () => more);
      return new FuzzedProcessCluster(processes, options.hasToken ? CLUSTER_AUTH_TOKEN : undefined);
    } finally {
      fs.rmSync(directory, { recursive: true });
    }
  }

  node(index: number): NodeProcess {
    const id = NODE_IDS[index % NODE_IDS.length] ?? '';
    return defined(this.#processes.nodes.get(id), `node ${id} must have been started`);
  }

  get #nodes(): readonly NodeProcess[] {
    return NODE_IDS.map((_, index) => this.node(index));
  }

  /**
   * Sends generated streams in concurrent batches, checks the nodes periodically, and finishes.
   *
   * @param send - sends one stream, and returns the outcomes to count
   */
  async sendFuzzedStreams<Stream>(
    { inputs, seed, path: replay = '' }: FuzzOptions,
    load: { stream: fc.Arbitrary<Stream>; connections: number; batchesPerHealthCheck: number },
    send: (stream: Stream) => Promise<readonly string[]>,
  ): Promise<FuzzReport> {
    const { stream, connections, batchesPerHealthCheck } = load;
    const tally = new OutcomeTally();
    let batches = 0;
    const batch = fc.array(stream, { minLength: connections, maxLength: connections });
    const numRuns = Math.ceil(inputs / connections);
    await fc.assert(
      fc.asyncProperty(batch, async (streams) => {
        for (const outcome of (await Promise.all(streams.map(send))).flat())
          tally.incrementCount(outcome);
        batches += 1;
        if (batches % batchesPerHealthCheck === 0) await this.checkHealth();
      }),
      { numRuns, seed, endOnFailure: true, path: replay },
    );
    return {
      inputs: batches * connections,
      counts: { ...tally.counts, ...(await this.#verifyAcknowledgedWrites()) },
    };
  }

  /** Throws if a node has exited, hangs, or uses too much memory. */
  async checkHealth(): Promise<void> {
    for (const node of this.#nodes) {
      const { id, child, output } = node;
      const ended = child.exitCode ?? child.signalCode;
      assert.equal(ended, null, `${id} exited with ${ended}: ${output().slice(-2000)}`);
      const metrics = await (await this.#sendHttpRequest(node, '/metrics')).text();
      const bytes = Number(/^process_resident_memory_bytes (\d+)/m.exec(metrics)?.[1] ?? NaN);
      this.#memoryBytesMax = Math.max(this.#memoryBytesMax, bytes);
      assert.ok(bytes < MEMORY_BYTES_MAX, `${id} takes ${bytes} bytes of memory`);
    }
  }

  /** Stops the writer, and checks that every node has every acknowledged write. */
  async #verifyAcknowledgedWrites(): Promise<Readonly<Record<string, number>>> {
    this.#end.abort();
    await this.#writer;
    await this.checkHealth();
    const closed = await this.#readRejectionCounters();
    await this.#waitForConvergence();
    for (const [key, value] of this.#acknowledged) {
      for (const node of this.#nodes) {
        const response = await this.#sendHttpRequest(node, `/kv/${key}?consistency=stale`);
        const body: unknown = await response.json();
        const read = typeof body === 'object' && body !== null && 'value' in body && body.value;
        assert.equal(read, value, `${node.id} has lost ${key}, which was acknowledged`);
      }
    }
    return {
      ...closed,
      'writes acknowledged during the fuzzing, and present on all nodes': this.#acknowledged.size,
      'MiB of peak memory': Math.round(this.#memoryBytesMax / 1024 ** 2),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.#writer.catch(() => {});
    await this.#processes[Symbol.asyncDispose]();
  }

  async #writeContinuously(): Promise<void> {
    for (let i = 0; !this.#end.signal.aborted; i++) {
      const key = `acknowledged-${i}`;
      const body = JSON.stringify({ value: String(i) });
      try {
        const node = this.node(i);
        const response = await this.#sendHttpRequest(node, `/kv/${key}`, { method: 'PUT', body });
        await response.text();
        if (response.status === 200) this.#acknowledged.set(key, String(i));
      } catch {
        // An unacknowledged write has no guarantee. `checkHealth` detects a dead node.
      }
      await sleep(PAUSE_BETWEEN_WRITES_MS);
    }
  }

  #sendHttpRequest(node: NodeProcess, target: string, init?: RequestInit): Promise<Response> {
    const headers = this.token === undefined ? {} : { authorization: `Bearer ${this.token}` };
    const signal = AbortSignal.timeout(HANG_TIMEOUT_MS);
    return fetch(`http://127.0.0.1:${node.clientPort}${target}`, { ...init, headers, signal });
  }

  async #readRejectionCounters(): Promise<Record<string, number>> {
    const counts: Record<string, number> = {};
    for (const node of this.#nodes) {
      const metrics = await (await this.#sendHttpRequest(node, '/metrics')).text();
      const lines =
        /^gong_raft_(peer_connections_closed|clients_refused)_total\{reason="([^"]+)"\} (\d+)$/gm;
      for (const [, what, reason, count] of metrics.matchAll(lines)) {
        const name = `counted by the nodes: ${what} ${reason}`;
        if (count !== '0') counts[name] = (counts[name] ?? 0) + Number(count);
      }
    }
    return counts;
  }

  /** Waits until all nodes have applied their whole, equal logs. */
  async #waitForConvergence(): Promise<void> {
    for (let round = 0; round < 500; round++) {
      const applied = new Set<string>();
      for (const node of this.#nodes) {
        const metrics = await (await this.#sendHttpRequest(node, '/metrics')).text();
        const index = (name: string): string | undefined =>
          new RegExp(`^gong_raft_${name}_index (\\d+)`, 'm').exec(metrics)?.[1];
        applied.add(`${index('commit')}/${index('applied')}/${index('log_last')}`);
      }
      const [one = ''] = applied;
      if (applied.size === 1 && new Set(one.split('/')).size === 1) return;
      await sleep(20);
    }
    assert.fail('the nodes did not converge');
  }
}
