import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { certificateFile } from '../../raft/node/testing/identities.ts';
import { freePort } from '../../raft/node/testing/ports.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { type EtcdCredentials, anonymousCredentials, readCredentials } from './access.ts';
import { JsonGatewayClient } from './gateway.ts';
import { makeEtcdTarget } from './index.ts';
import { parseSettings } from './settings.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

const WAIT = { timeout: 60_000, interval: 100 };
const PASSWORD = 'correct-horse-battery';

function temporaryDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-access-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Starts one real etcd member, which Gong treats as an existing cluster. */
async function startEtcd(scheme: 'http' | 'https', flags: readonly string[] = []) {
  const [url, peerUrl] = [await freePort(), await freePort()].map(
    (port, i) => `${i === 0 ? scheme : 'http'}://127.0.0.1:${port}`,
  ) as [string, string];
  const args = [
    `--data-dir=${temporaryDirectory()}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
    // At the default cost, a login on a busy machine can exceed the timeout of a probe.
    '--bcrypt-cost=4',
    ...flags,
  ];
  const start = () => spawn('etcd', args, { stdio: 'ignore' });
  let etcd = start();
  const stop = async (): Promise<void> => {
    const closed = once(etcd, 'close');
    etcd.kill('SIGKILL');
    await closed;
  };
  onTestFinished(stop);
  const restart = async (): Promise<void> => {
    await stop();
    etcd = start();
  };
  return { url, restart };
}

/** Creates users and enables authentication. */
async function enableAuthentication(
  url: string,
  access: EtcdCredentials = anonymousCredentials(),
  furtherRoot?: string,
): Promise<void> {
  await using gateway = new JsonGatewayClient(url, access);
  const send = async (what: string, body: object): Promise<void> => {
    const result = await gateway.send(`/v3/auth/${what}`, body, 20 * SECOND);
    expect(result).toMatchObject({ type: 'answer' });
  };
  await vi.waitFor(() => send('user/add', { name: 'root', password: PASSWORD }), WAIT);
  await send('user/add', { name: 'guest', password: PASSWORD });
  await send('user/grant', { user: 'root', role: 'root' });
  if (furtherRoot !== undefined) {
    await send('user/add', { name: furtherRoot, password: PASSWORD });
    await send('user/grant', { user: furtherRoot, role: 'root' });
  }
  await send('enable', {});
}

function targetWith(settings: Readonly<Record<string, string>>) {
  const target = makeEtcdTarget();
  target.resolveSettings(settings);
  return target;
}

const refusal = (why: string) =>
  expect.objectContaining({
    kind: 'usage',
    code: 'GONG-E229',
    why: expect.stringContaining(why) as unknown,
  }) as Error;

describe.runIf(await isTestDependencyAvailable('etcd'))(
  'an etcd cluster with authentication',
  () => {
    test('a cluster with users serves valid credentials, and the probe explains each rejection', async () => {
      const { url, restart } = await startEtcd('http');
      await enableAuthentication(url);
      const probe = (settings: Readonly<Record<string, string>>) =>
        targetWith(settings).probe(url, 20 * SECOND);
      await expect(probe({})).rejects.toThrow(refusal('requires a user'));
      const passwordFile = path.join(temporaryDirectory(), 'password');
      const as = (name: string, password = PASSWORD) => {
        writeFileSync(passwordFile, `${password}\n`);
        return { 'etcd.user': name, 'etcd.passwordFile': passwordFile };
      };
      await expect(probe(as('root', 'wrong'))).rejects.toThrow(refusal('password is wrong'));
      await expect(probe(as('guest'))).rejects.toThrow(refusal('permission'));

      const target = targetWith(as('root'));
      expect(await target.probe(url, 20 * SECOND)).toMatchObject({ role: 'leader' });
      const options = { readMode: 'linearizable', model: 'append-list', inSessions: false };
      await using client = target.connect(url, options);
      const send = (f: string, value: Json) => client.invoke({ f, key: 'k', value }, 20 * SECOND);
      expect(await send('append', 1)).toMatchObject({ type: 'ok' });
      expect(await send('watch', null)).toMatchObject({ type: 'ok', value: [1] });
      const grpcSettings = { ...as('root'), 'etcd.protocol': 'grpc' };
      await using grpc = targetWith(grpcSettings).connect(url, options);
      const read = () => grpc.invoke({ f: 'read', key: 'k', value: null }, 20 * SECOND);
      expect(await read()).toMatchObject({ type: 'ok', value: [1] });
      // A restarted member may have forgotten its auth tokens.
      await restart();
      await vi.waitFor(async () => {
        expect(await send('watch', null)).toMatchObject({ type: 'ok', value: [1] });
        expect(await read()).toMatchObject({ type: 'ok', value: [1] });
      }, WAIT);
    });

    test('a cluster with client TLS serves a valid certificate, and the probe explains each rejection', async () => {
      const { url } = await startEtcd('https', [
        '--client-cert-auth',
        `--cert-file=${certificateFile('n1.pem')}`,
        `--key-file=${certificateFile('n1.key')}`,
        `--trusted-ca-file=${certificateFile('ca.pem')}`,
      ]);
      const cacert = { 'etcd.cacert': certificateFile('ca.pem') };
      const own = {
        ...cacert,
        'etcd.cert': certificateFile('client.pem'),
        'etcd.key': certificateFile('client.key'),
      };
      const target = targetWith(own);
      await vi.waitFor(async () => {
        expect(await target.probe(url, 20 * SECOND)).toMatchObject({ role: 'leader' });
      }, WAIT);
      const options = { readMode: 'linearizable', model: 'register', inSessions: false };
      await using client = target.connect(url, options);
      const written = await client.invoke({ f: 'write', key: 'k', value: 1 }, 20 * SECOND);
      expect(written).toMatchObject({ type: 'ok' });

      const writeByGrpc = async (settings: Readonly<Record<string, string>>) => {
        await using grpc = targetWith({ ...settings, 'etcd.protocol': 'grpc' }).connect(
          url,
          options,
        );
        return await grpc.invoke({ f: 'write', key: 'k', value: 2 }, 20 * SECOND);
      };
      expect(await writeByGrpc(own)).toMatchObject({ type: 'ok' });
      const rejected = { type: 'fail', error: expect.stringContaining('no HTTP/2 connection') };
      expect(await writeByGrpc(cacert)).toEqual(rejected);
      expect(await writeByGrpc({})).toEqual(rejected);

      const plain = await target.probe(url.replace('https', 'http'), 20 * SECOND);
      expect(plain).toMatchObject({ failure: expect.stringContaining('https://') as unknown });

      const probe = (settings: Readonly<Record<string, string>>) =>
        targetWith(settings).probe(url, 20 * SECOND);
      await expect(probe({})).rejects.toThrow(refusal('is not trusted'));
      await expect(probe(cacert)).rejects.toThrow(refusal('requires a client certificate'));
      // The gateway would use the certificate's common name as the user name.
      vi.stubEnv('ETCDCTL_PASSWORD', PASSWORD);
      onTestFinished(() => void vi.unstubAllEnvs());
      await enableAuthentication(url, readCredentials(parseSettings(own)));
      const both = probe({ ...own, 'etcd.user': 'root' });
      await expect(both).rejects.toThrow(refusal('common name'));
    });

    test('over gRPC, the common name of a certificate is the user of every request', async () => {
      const { url } = await startEtcd('https', [
        '--client-cert-auth',
        `--cert-file=${certificateFile('n1.pem')}`,
        `--key-file=${certificateFile('n1.key')}`,
        `--trusted-ca-file=${certificateFile('ca.pem')}`,
      ]);
      const cacert = { 'etcd.cacert': certificateFile('ca.pem'), 'etcd.protocol': 'grpc' };
      const identity = (name: string) => ({
        ...cacert,
        'etcd.cert': certificateFile(`${name}.pem`),
        'etcd.key': certificateFile(`${name}.key`),
      });
      const own = identity('client');
      const { subject } = new X509Certificate(readFileSync(own['etcd.cert']));
      const user = /^CN=(.*)/m.exec(subject)?.[1];
      await enableAuthentication(url, readCredentials(parseSettings(own)), user);
      const timeoutNs = 20 * SECOND;
      const target = targetWith({ ...own, 'etcd.locks': 'service' });
      expect(await target.probe(url, timeoutNs)).toMatchObject({
        id: 'default',
        role: 'leader',
        version: expect.stringMatching(/^3\./),
      });
      expect(await target.admin?.members?.(url, timeoutNs)).toMatchObject({ voters: ['default'] });

      const connect = (model: string) =>
        target.connect(url, { readMode: 'linearizable', model, inSessions: false });
      await using list = connect('append-list');
      const send = (f: string, value: Json) =>
        list.invoke({ f, key: 'gong-cn-list', value }, timeoutNs);
      // The second element arrives on an open watch, and spans many frames.
      const elements = [1, 'x'.repeat(100_000)];
      for (const [i, element] of elements.entries()) {
        expect(await send('append', element)).toMatchObject({ type: 'ok' });
        expect(await send('watch', null)).toMatchObject({ value: elements.slice(0, i + 1) });
      }
      await using locks = connect('lease-lock');
      await vi.waitFor(async () => {
        const acquire = { f: 'acquire', key: 'gong-lock', value: 60_000 };
        expect(await locks.invoke(acquire, timeoutNs)).toMatchObject({ applied: true });
      }, WAIT);

      const servers = { urls: [url], timeoutNs };
      expect(await target.footprint?.readQuotas?.(servers)).toHaveLength(1);
      expect(await target.footprint?.removeKeys?.(servers, 'gong-cn-')).toBe(2);

      const probe = (settings: Readonly<Record<string, string>>) =>
        targetWith(settings).probe(url, timeoutNs);
      await expect(probe(identity('n2'))).rejects.toThrow(refusal('permission'));
      await expect(probe({ 'etcd.protocol': 'grpc' })).rejects.toThrow(refusal('is not trusted'));
      await expect(probe(cacert)).rejects.toThrow(refusal('requires a client certificate'));
      const plain = await target.probe(url.replace('https', 'http'), timeoutNs);
      expect(plain).toMatchObject({ failure: expect.stringContaining('https://') as unknown });
    });

    test('the etcd password appears neither in the output nor in the run directory', async () => {
      const { url } = await startEtcd('http');
      await enableAuthentication(url);
      const directory = temporaryDirectory();
      const entryPoint = path.resolve(import.meta.dirname, '../../cli/gong.mjs');
      const flags = [
        '--target',
        'etcd',
        '--endpoints',
        url,
        '--duration',
        '2s',
        '--nemesis',
        'none',
      ];
      const gong = spawn(
        process.execPath,
        [entryPoint, 'run', ...flags, '--set', 'etcd.user=root'],
        {
          cwd: directory,
          env: { ...process.env, ETCDCTL_PASSWORD: PASSWORD },
          stdio: ['ignore', 'pipe', 'pipe'],
        },
      );
      onTestFinished(() => void gong.kill('SIGKILL'));
      let output = '';
      for (const stream of [gong.stdout, gong.stderr])
        stream.on('data', (text) => (output += text));
      await once(gong, 'close');
      expect(output).toContain('LINEARIZABLE');
      expect(output).not.toContain(PASSWORD);
      const files = readdirSync(path.join(directory, 'results'), {
        recursive: true,
        withFileTypes: true,
      }).filter((entry) => entry.isFile());
      expect(files.map(({ name }) => name)).toContain('manifest.json');
      for (const { name, parentPath } of files) {
        const bytes = readFileSync(path.join(parentPath, name));
        const text = String(name.endsWith('.gz') ? gunzipSync(bytes) : bytes);
        expect(text.includes(PASSWORD), name).toBe(false);
      }
    });
  },
);

test.each([
  [{ 'etcd.user': 'root:secret' }, 'GONG-E227'],
  [{ 'etcd.password': 'secret' }, 'GONG-E227'],
  [{ 'etcd.user': 'root' }, 'GONG-E229'],
  [{ 'etcd.passwordFile': '/nonexistent' }, 'GONG-E229'],
  [{ 'etcd.user': 'root', 'etcd.passwordFile': '/nonexistent' }, 'GONG-E229'],
  [{ 'etcd.cert': certificateFile('client.pem') }, 'GONG-E229'],
  [{ 'etcd.cacert': '/nonexistent' }, 'GONG-E229'],
  [{ 'etcd.cert': certificateFile('n1.pem'), 'etcd.key': certificateFile('n2.key') }, 'GONG-E229'],
])(
  'invalid credential settings are rejected before the run, without showing the password (%#)',
  (settings, code) => {
    vi.stubEnv('ETCDCTL_PASSWORD', undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    let thrown: unknown;
    try {
      makeEtcdTarget().resolveSettings(settings);
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toMatchObject({ kind: 'usage', code });
    expect(JSON.stringify(Object.values(thrown as object))).not.toContain('secret');
    expect(String(thrown)).not.toContain('secret');
  },
);
