import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { launchLocalCluster } from '../../../clusters/local/launch.ts';
import type { LocalCluster } from '../../../clusters/local/local-cluster.ts';
import type { LaunchableTarget, Target } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import type { UnparsedSettingValues } from '../../define-settings.ts';

/** The timeout allows for a busy machine. */
export const WAIT_FOR_OPTIONS = { timeout: 90_000, interval: 100 };

/** Starts nodes and waits until they serve. `closing` stops them and removes their data. */
export async function startCluster(
  closing: AsyncDisposableStack,
  target: Target & LaunchableTarget,
  nodes: number,
  settings: UnparsedSettingValues = {},
): Promise<LocalCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'gong-redis-'));
  closing.defer(() => rmSync(directory, { recursive: true, force: true }));
  const directories = { dataDir: join(directory, 'data'), logDir: join(directory, 'logs') };
  const cluster = closing.use(
    await launchLocalCluster({ ...directories, target, nodes, settings, clusterId: 'test' }),
  );
  await waitUntilServing(target, cluster);
  return cluster;
}

export async function waitUntilServing(target: Target, cluster: LocalCluster): Promise<void> {
  for (const node of cluster.nodes) {
    await vi.waitFor(async () => {
      const status = await target.probe(cluster.url(node), 5 * SECOND);
      expect(status ?? { failure: 'no response' }).not.toHaveProperty('failure');
    }, WAIT_FOR_OPTIONS);
  }
}
