import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { noise } from '../../../nemesis/noise.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { LinkTrafficWatcher } from '../../harness/faults/link-watch.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeEtcdTarget } from './index.ts';

// The timeouts allow for a busy machine.
const WAIT = { timeout: 90_000, interval: 10 };
vi.setConfig({ testTimeout: 180_000 });

const CLIENT_OPTIONS = { model: 'register', readMode: 'linearizable', inSessions: false };
const PEER_FLAG = /^--(?:listen-peer-urls|initial-advertise-peer-urls|initial-cluster)=/;

function withPeerTls({ command, args, env }: LaunchSpec): LaunchSpec {
  const secure = args.map((arg) => (PEER_FLAG.test(arg) ? arg.replaceAll('http:', 'https:') : arg));
  const proxy = env['HTTP_PROXY'] ?? '';
  return {
    command,
    args: [...secure, '--peer-auto-tls'],
    env: { ...env, HTTPS_PROXY: proxy, https_proxy: proxy },
  };
}

test.runIf(await isTestDependencyAvailable('etcd'))(
  'etcd with TLS between its peers keeps serving under the strongest noise that a run draws',
  async () => {
    using project = new ScratchProject();
    const etcd = makeEtcdTarget();
    const logDir = join(project.root, 'logs');
    await using cluster = await launchLocalCluster({
      target: { ...etcd, launch: (request: LaunchRequest) => withPeerTls(etcd.launch(request)) },
      nodes: 3,
      dataDir: join(project.root, 'data'),
      logDir,
      settings: {},
      clusterId: 'noise',
    });
    const { nodes } = cluster;
    /** Writes a new key through each node, and reads it through the next one. */
    const writeAndRead = (round: number) =>
      nodes.map(async (node, i) => {
        const key = `k${round}-${node}`;
        const next = defined(nodes[(i + 1) % nodes.length], 'the next node');
        const invoke = (at: string, f: string, value: number | null) =>
          vi.waitFor(async () => {
            await using client = etcd.connect(at, CLIENT_OPTIONS);
            const outcome = await client.invoke({ f, key, value }, SECOND);
            expect(outcome).toMatchObject({ type: 'ok' });
            return outcome;
          }, WAIT);
        await invoke(cluster.url(node), 'write', round);
        expect(await invoke(cluster.url(next), 'read', null)).toMatchObject({ value: round });
      });
    await Promise.all(writeAndRead(0));
    expect(readFileSync(join(logDir, 'n1.log'), 'utf8')).toContain('starting with peer TLS');

    const value = {
      groups: nodes.map((node) => [node]),
      probability: 0.1,
      delayNs: SECOND,
      seed: 1,
    };
    const fault = { victims: nodes, leader: undefined, value };
    const watcher = new LinkTrafficWatcher(cluster.links, noise.links?.(fault) ?? []);
    await watcher.readBaseline();
    await using _noise = await noise.inject(cluster, fault, 'all', systemClock());
    // The last round starts after enough resets to have broken the streams that existed before.
    for (let round = 1, isLast = false; !isLast; round++) {
      const { noiseHolds = 0, noiseResets = 0 } = await watcher.measureTrafficEvidence(nodes);
      isLast = Math.min(noiseHolds, noiseResets) >= 20;
      await Promise.all(writeAndRead(round));
    }
  },
);
