import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, vi } from 'vitest';
import type { Cluster } from '../../../contracts/cluster.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { FakeStatus } from '../../local/testdata/fake-node.ts';
import type { DockerClusterOptions } from '../launch.ts';
import { fakeContainer } from './fake-container.ts';

let launched = 0;

/**
 * Returns a factory of options for uniquely named clusters of two fake nodes. Call this once at the
 * top of each test file, so that each file owns and removes its own directory.
 */
export function createOptionsFactory(): () => DockerClusterOptions {
  // The first launch creates the directory, so nothing is left when tests are skipped.
  const directory = join(tmpdir(), `gong-docker-cluster-${randomUUID()}`);
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  return () => {
    const clusterId = `gong-test-${process.pid}-${++launched}`;
    const logDir = join(directory, clusterId);
    return {
      container: fakeContainer,
      nodes: 2,
      logDir,
      settings: {},
      clusterId,
      uses: new Set(),
    };
  };
}

export function waitForAssertion<T>(assertion: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(assertion, { timeout: 30_000, interval: 20 });
}

export async function fetchFakeNodeStatus(
  cluster: Cluster,
  node: NodeId,
  { path = '/status', limitMs = 10_000 }: { path?: string; limitMs?: number } = {},
): Promise<FakeStatus> {
  const signal = AbortSignal.timeout(limitMs);
  return (await (await fetch(cluster.url(node) + path, { signal })).json()) as FakeStatus;
}

export function waitForNodeStatus(cluster: Cluster, node: NodeId): Promise<FakeStatus> {
  return waitForAssertion(() => fetchFakeNodeStatus(cluster, node));
}
