import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { HttpClient } from '../../targets/kit.ts';
import type { DevCluster } from '../nodes.ts';
import { waitUntil } from './processes.ts';

/** The fields of a reference node's `/status` that scenarios read. */
export interface RaftStatus {
  readonly lastApplied: number;
  readonly log: { readonly firstIndex: number; readonly lastIndex: number };
  readonly snapshot: {
    readonly bytes: number;
    readonly taken: number;
    readonly installed: number;
    readonly sliceCpuNsMax: number;
  };
}

/** Polls `/status` until the node responds and has applied the entry at `index`. */
export async function waitForAppliedStatus(
  nodes: DevCluster,
  node: NodeId,
  index = 0,
): Promise<RaftStatus> {
  let status: RaftStatus | undefined;
  await waitUntil(`${node} to apply entry ${index}`, 120_000, async () => {
    status = await fetch(`${nodes.cluster.url(node)}/status`, { signal: AbortSignal.timeout(2000) })
      .then((response) => response.json() as Promise<RaftStatus>)
      .catch(() => undefined);
    return status !== undefined && status.lastApplied >= index;
  });
  return defined(status, `${node} has responded`);
}

/** Reads a histogram as cumulative counts by upper bound in seconds. */
export async function readHistogramBuckets(
  url: string,
  metric: string,
): Promise<ReadonlyMap<number, number>> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const lines = text.matchAll(new RegExp(`^${metric}_bucket\\{le="([^"]+)"\\} (\\d+)$`, 'gm'));
  return new Map(
    Array.from(lines, ([, le, count]) => [le === '+Inf' ? Infinity : Number(le), Number(count)]),
  );
}

/** Returns the peak resident memory of a node in bytes. */
export function readPeakMemory(nodes: DevCluster, node: NodeId): number {
  const status = readFileSync(`/proc/${nodes.cluster.processes.pid(node)}/status`, 'utf8');
  return Number(/^VmHWM:\s+(\d+) kB/m.exec(status)?.[1] ?? Infinity) * 1024;
}

/** Sums the sizes of a node's files whose names start with `prefix`. */
export function sumFileBytes(nodes: DevCluster, node: NodeId, prefix: string): number {
  const directory = nodes.dataDirOf(node);
  return readdirSync(directory)
    .filter((name) => name.startsWith(prefix))
    .map((name) => statSync(path.join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, bytes) => sum + bytes, 0);
}

export interface HttpWriteRequest {
  readonly method: 'PUT' | 'POST';
  readonly path: string;
  readonly body: string;
}

/** Sends writes in a closed loop on each connection, until `next` returns undefined. */
export async function sendWritesInLoop(
  url: string,
  connections: number,
  next: () => HttpWriteRequest | undefined,
): Promise<{ readonly count: number; readonly failed: number; readonly slowestMs: number }> {
  let [count, failed, slowestMs] = [0, 0, 0];
  const work = async (): Promise<void> => {
    await using client = new HttpClient(url);
    for (let one = next(); one !== undefined; one = next()) {
      const began = performance.now();
      const { status, body } = await client.request(one, 60 * SECOND);
      slowestMs = Math.max(slowestMs, performance.now() - began);
      if (status === 200) count += 1;
      else if (failed++ < 3) process.stderr.write(`write: ${status} ${body}\n`);
    }
  };
  await Promise.all(Array.from({ length: connections }, work));
  return { count, failed, slowestMs };
}
