import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../../contracts/names.ts';
import { hasEngine } from '../../../dev/testing/local-engine.ts';
import { isDependencyPresent } from '../../../dev/testing/needs.ts';
import { connectEngine } from '../engine.ts';
import { ensureImage } from '../images/index.ts';
import { type DockerClusterOptions, launchDockerCluster } from '../launch.ts';
import { createNetwork } from '../network.ts';
import { createOptionsFactory, waitForAssertion } from '../testing/fake-cluster.ts';
import { loadComposeStack } from './stack.ts';

const n1 = nodeId('n1');
const optionsHere = createOptionsFactory();
const canRun = hasEngine && (await isDependencyPresent('compose', () => {}));

/** Starts a stack of shell scripts, whose service `db` is the node. */
async function launch(
  scripts: Record<string, { script: string } & Record<string, unknown>>,
  { egress, ...more }: Partial<DockerClusterOptions> & { egress?: string[] },
) {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-compose-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { tag: image } = await ensureImage(await connectEngine(), 'tools');
  const services = Object.entries(scripts).map(([name, { script, ...fields }]) => [
    name,
    { image, command: ['busybox', 'sh', '-c', script.split('$').join('$$')], ...fields },
  ]);
  const file = path.join(directory, 'compose.json');
  writeFileSync(file, JSON.stringify({ services: Object.fromEntries(services) }));
  const container = await loadComposeStack({
    file,
    services: ['db'],
    clientPort: 80,
    peerPort: undefined,
    egress,
  });
  const options = { ...optionsHere(), container, nodes: 1, ...more };
  const cluster = await launchDockerCluster(options);
  onTestFinished(async () => cluster[Symbol.asyncDispose]());
  const waitForLog = (text: string) =>
    waitForAssertion(async () =>
      expect(readFileSync(path.join(options.logDir, 'n1.log'), 'utf8')).toContain(text),
    );
  return { cluster, waitForLog };
}

/** Listens on the host, at the gateway address of a new Docker network. */
async function listenOnHost() {
  const engine = await connectEngine();
  const {
    name,
    foreignAddresses: [host = ''],
  } = await createNetwork(engine, { name: `host-${optionsHere().clusterId}`, labels: {} });
  onTestFinished(() => engine.docker.getNetwork(name).remove());
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.destroy();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, host), 'listening');
  return { host, port: (server.address() as AddressInfo).port, count: () => connections };
}

describe.skipIf(!canRun)('the copy of a Compose stack', () => {
  test('reaches its own services and the addresses of --egress, but no other port of the host', async () => {
    const [closed, open] = [await listenOnHost(), await listenOnHost()];
    const dial = `nc ${closed.host} ${closed.port}; nc ${open.host} ${open.port}; true`;
    const warnings: string[] = [];
    const { cluster, waitForLog } = await launch(
      {
        db: {
          script: `${dial}; until wget -q -O - http://web/hostname; do sleep 0.1; done; sleep 999`,
          ports: [`${closed.host}:${closed.port}:80`],
          depends_on: { job: { condition: 'service_completed_successfully' } },
        },
        job: { script: dial, network_mode: 'bridge', deploy: { replicas: 2 } },
        web: {
          script: `nc $(hostname -i | cut -d. -f1-3).1 ${closed.port}; httpd -f -h /etc`,
          hostname: 'neighbor',
          dns_search: 'test',
          tmpfs: '/x',
        },
      },
      { egress: [`${open.host}/32`], warn: (text) => void warnings.push(text) },
    );
    await waitForLog('neighbor');
    await waitForAssertion(async () => expect(open.count()).toBe(3));
    expect(closed.count()).toBe(0);
    expect(await cluster.findBlockedHostPort?.(n1)).toBe(String(closed.port));
    await cluster[Symbol.asyncDispose]();
    expect(warnings).toContainEqual(expect.stringContaining('service job'));
    expect(warnings).toContainEqual(expect.stringContaining('service web'));
  });

  test('shows whether a node writes its data to the disk that gets the faults', async () => {
    // Each request names a file to write.
    const script = `mkdir -p /www/cgi-bin /logs; cd /www; date | tee /data/id >/etc/generated
printf '#!/bin/sh\\nsleep 0.05; case $QUERY_STRING in *shop.log) yes INFO | head -c 300000;; *) echo a=1;; esac >$QUERY_STRING; echo "\\r"\\n' >cgi-bin/put; chmod +x cgi-bin/put; httpd -f`;
    const { cluster } = await launch(
      { db: { script, volumes: ['/data', '/extra'] } },
      { uses: new Set(['disks']) },
    );
    const locator = cluster.disks?.locator;
    const write = async (file: string) => {
      await waitForAssertion(async () =>
        (await fetch(`${cluster.url(n1)}/cgi-bin/put?${file}`)).text(),
      );
      return locator?.locate(n1);
    };
    await write('/dev/null');
    await locator?.markLoadStart();
    expect(await write('/data/access.log')).toEqual({ isUnused: true });
    expect(await write('/data/shop.log')).toEqual({ isUnused: true });
    expect(await write('/data/table.log')).toEqual({});
    expect(await write('/www/shop.log')).toEqual({});
    expect(await write('/extra/shop.log')).toEqual({});
    await cluster.processes?.kill(n1);
    await cluster.processes?.start(n1);
    expect(await write('/extra/error.log')).toEqual({});
    expect(await write('/logs/table')).toEqual({ fileElsewhere: '/logs/table' });
    await write('/extra/wal.log');
    const fault = await cluster.disks?.failPower([n1]);
    await fault?.[Symbol.asyncDispose]();
    expect(fault?.looks).toMatchObject([{ fileElsewhere: '/extra/wal.log' }]);
  });
});
