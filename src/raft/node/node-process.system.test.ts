import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import https from 'node:https';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { certificateFile, testTlsIdentity } from './testing/identities.ts';
import { NodeProcesses } from './testing/node-processes.ts';

const ENTRY = fileURLToPath(new URL('main.ts', import.meta.url));
const TOKEN = 'correct-horse-battery-staple';
const IDS = ['n1', 'n2', 'n3'];

function temporaryFile(name: string, text: string): string {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'gong-node-'));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  const file = path.join(directory, name);
  fs.writeFileSync(file, text);
  return file;
}

async function up(more: (id: string) => readonly string[]): Promise<NodeProcesses> {
  const nodes = await NodeProcesses.start(IDS, more);
  onTestFinished(() => nodes[Symbol.asyncDispose]());
  return nodes;
}

interface Status {
  readonly role: string;
  readonly leader?: string;
}

/** Polls the nodes until all report the same leader. */
async function leaderOf(nodes: NodeProcesses, headers: Record<string, string>): Promise<string> {
  for (;;) {
    const leaders = await Promise.all(
      [...nodes.nodes.values()].map(async ({ clientPort }) => {
        const response = await fetch(`http://127.0.0.1:${clientPort}/status`, { headers });
        const status = (await response.json()) as Status;
        return status.leader;
      }),
    );
    const [first] = leaders;
    if (first !== undefined && leaders.every((leader) => leader === first)) return first;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

test('a cluster with a token authenticates clients, redirects to the leader and reports its config and metrics', async () => {
  const tokenFile = temporaryFile('token', `${TOKEN}\n`);
  const configFile = temporaryFile('node.json', '{"raft.followers": "redirect"}');
  // These settings keep n1 the leader even on an overloaded machine: no other node campaigns, and
  // n1 never steps down.
  const nodes = await up((id) => [
    `--token-file=${tokenFile}`,
    `--config=${configFile}`,
    `--set=raft.electionTimeout=${id === 'n1' ? '500..1000ms' : '50..60s'}`,
    '--set=raft.checkQuorum=false',
    '--set=raft.requestTimeout=60s',
  ]);
  const headers = { authorization: `Bearer ${TOKEN}` };
  const leader = await leaderOf(nodes, headers);
  const urlOf = (id: string) =>
    `http://127.0.0.1:${defined(nodes.nodes.get(id), 'it was started').clientPort}`;
  const follower = defined(
    IDS.find((id) => id !== leader),
    'the cluster must have a follower',
  );
  const put = (id: string, more: RequestInit) =>
    fetch(`${urlOf(id)}/kv/k?x=1`, { method: 'PUT', body: '{"value":"v"}', ...more });

  const unknown = await put(leader, { headers: { authorization: 'Bearer guess' } });
  expect(unknown.status).toBe(401);
  expect(await unknown.json()).toMatchObject({ definite: true });
  expect((await fetch(`${urlOf(leader)}/healthz`)).status).toBe(200);

  const redirected = await put(follower, { headers, redirect: 'manual' });
  expect(redirected.status).toBe(307);
  expect(redirected.headers.get('location')).toBe(`${urlOf(leader)}/kv/k?x=1`);
  expect(await redirected.json()).toEqual({ error: `${leader} leads`, definite: true, leader });
  expect((await put(leader, { headers })).status).toBe(200);

  const config = await (await fetch(`${urlOf(follower)}/config`, { headers })).json();
  expect(config).toMatchObject({
    id: follower,
    token: true,
    tls: false,
    settings: {
      'raft.followers': { value: 'redirect', source: `file ${configFile}, line 1` },
      'raft.electionTimeout': { value: '50..60s', source: '--set', default: '1000..2000ms' },
    },
  });
  const metrics = await (await fetch(`${urlOf(leader)}/metrics`, { headers })).text();
  expect(metrics).toMatch(/^gong_raft_role\{role="leader"\} 1$/m);
  expect(metrics).toMatch(/^gong_raft_requests_total\{outcome="ok"\} 1$/m);
  expect(metrics).toMatch(/^gong_raft_append_seconds_count [1-9]/m);
  expect(metrics).toMatch(/^gong_raft_fsync_seconds_count [1-9]/m);
  expect(metrics).toMatch(/^process_resident_memory_bytes [1-9]/m);
  const output = [...nodes.nodes.values()].map((node) => node.output()).join('');
  expect(output + JSON.stringify(config) + metrics).not.toContain(TOKEN);
});

test('a cluster with certificates elects a leader over TLS and serves only clients with a valid certificate', async () => {
  const nodes = await NodeProcesses.start(['n1', 'n2'], (id) => [
    `--tls-cert=${certificateFile(`${id}.pem`)}`,
    `--tls-key=${certificateFile(`${id}.key`)}`,
    `--tls-ca=${certificateFile('ca.pem')}`,
  ]);
  onTestFinished(() => nodes[Symbol.asyncDispose]());
  const { clientPort } = defined(nodes.nodes.get('n1'), 'the node must have started');
  const send = (options: https.RequestOptions): Promise<number | string> =>
    new Promise((resolve) => {
      const request = https.request(
        { host: '127.0.0.1', port: clientPort, agent: false, ...options },
        (response) => {
          response.resume();
          resolve(response.statusCode ?? 0);
        },
      );
      request.on('error', (error) => resolve(error.message));
      request.end(options.method === 'PUT' ? '{"value":"v"}' : undefined);
    });
  const client = testTlsIdentity('client');
  let status = await send({ method: 'PUT', path: '/kv/k', ...client });
  for (; status === 503; status = await send({ method: 'PUT', path: '/kv/k', ...client })) {
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  expect(status).toBe(200);
  expect(await send({ path: '/healthz', ca: client.ca })).not.toBe(200);
  const foreign = { ...testTlsIdentity('foreign-n2'), ca: client.ca };
  expect(await send({ path: '/kv/k', ...foreign })).not.toBe(200);
});

test.each([
  [['--host=0.0.0.0'], /0\.0\.0\.0 .*--token-file/],
  [['--tls-cert=absent.pem'], /--tls-cert, --tls-key and --tls-ca/],
  [['--token-file=absent'], /token file absent .*ENOENT/],
  [['--config=absent.json'], /settings file absent.json .*ENOENT/],
  [['--set=raft.fsync=maybe'], /raft.fsync=maybe/],
  [['--client-url=elsewhere'], /--client-url .*elsewhere/],
])('a node started with the invalid flags %s exits with a usage error', (more, why) => {
  const directory = path.dirname(temporaryFile('x', ''));
  const { status, stderr } = spawnSync(
    process.execPath,
    [
      ENTRY,
      '--id=n1',
      `--data-dir=${path.join(directory, 'data')}`,
      '--client-port=21001',
      '--peer-port=21002',
      ...more,
    ],
    { encoding: 'utf8' },
  );
  expect(stderr).toMatch(why);
  expect(status).toBe(64);
  expect(fs.existsSync(path.join(directory, 'data'))).toBe(false);
});
