import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { loadTargetFile } from '../../targets/file/load.ts';
import { startSmallStore } from '../../targets/testing/small-store.ts';
import { buildAddressFields } from '../../clusters/launch-request.ts';
import { parseRequestTemplate, parseStatusTemplate } from './request-form.ts';
import { generateTargetFile } from './target-file.ts';

const SECOND = 1_000_000_000;
const KEY = 'a/b "c" ü';

/** Generates a target from the request templates, and reads a key before and after a write. */
async function throughTarget(url: string, read: string, write: string): Promise<unknown> {
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-init-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'gong-target.ts');
  const forms = {
    read: parseRequestTemplate('--read', read),
    write: parseRequestTemplate('--write', write),
  };
  writeFileSync(file, generateTargetFile({ ...forms, start: undefined }));
  const { target } = await loadTargetFile(file);
  expect(await target.probe(url, SECOND)).toEqual({});
  const options = { readMode: '', model: 'register', inSessions: false };
  await using client = target.connect(url, options);
  const invoke = (f: string, value: number | null) => client.invoke({ f, key: KEY, value }, SECOND);
  const before = await invoke('read', null);
  const written = await invoke('write', 7);
  return [before, written, await invoke('read', null)];
}

const READ_BACK = [
  { type: 'ok', value: null },
  { type: 'ok', value: 7 },
  { type: 'ok', value: 7 },
];

test('the generated target reads and writes a store that takes values as request bodies', async () => {
  await using store = await startSmallStore();
  expect(await throughTarget(store.url, 'GET /kv/{key}', 'PUT /kv/{key}')).toEqual(READ_BACK);
});

test('the generated target reads and writes a store that wraps keys and values in JSON', async () => {
  const values = new Map<string, unknown>();
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://store');
    let body = '';
    request.on('data', (text) => (body += String(text)));
    request.on('end', () => {
      if (pathname === '/get') {
        const value = values.get(searchParams.get('id') ?? '');
        response.end(JSON.stringify({ data: value === undefined ? {} : { value } }));
      } else {
        const { id, value } = JSON.parse(body) as { readonly id: string; readonly value: unknown };
        values.set(id, value);
        response.writeHead(201).end('{}');
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const write = 'POST /set {"id":"{key}","value":{value}}';
  expect(await throughTarget(url, 'GET /get?id={key} .data.value', write)).toEqual(READ_BACK);
});

describe('invalid request templates', () => {
  test.each([
    ['--read', '/kv/{key}', 'a method'],
    ['--read', 'GET /kv', '{key}'],
    ['--read', 'GET /kv/{key} value', 'such as .value'],
    ['--write', 'PUT /kv {value}', '{key}'],
    ['--write', 'PUT /kv/{key} text', '{value}'],
  ] as const)('%s "%s" is rejected', (flag, text, why) => {
    expect(() => parseRequestTemplate(flag, text)).toThrow(
      expect.objectContaining({ code: 'GONG-E386', why: expect.stringContaining(why) }),
    );
  });
});

test('a start command with a directory, a variable and quotes is launched as written', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-init-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'gong-target.ts');
  const read = parseRequestTemplate('--read', 'GET /{key}');
  const write = parseRequestTemplate('--write', 'PUT /{key}');
  const start = `cd / && LOG="a 'b'" sh -c 'echo "$PWD $LOG $0"' {port}`;
  writeFileSync(file, generateTargetFile({ read, write, start }));
  const { target } = await loadTargetFile(file);
  const node = {
    node: nodeId('n1'),
    nodes: [],
    clusterId: 'c',
    dataDir: folder,
    host: '127.0.0.1',
  };
  const ports = { clientPort: 7101, peerPort: 7102 };
  const spec = target.launch?.({ ...node, ...ports, peers: [], initial: [], settings: {} });
  expect(execFileSync(spec?.command ?? '', spec?.args ?? []).toString()).toBe("/ a 'b' 7101\n");
});

test('the placeholders name the addresses of all nodes, and --status identifies the leader', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-init-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'gong-target.ts');
  const text = generateTargetFile({
    read: parseRequestTemplate('--read', 'GET /{key}'),
    write: parseRequestTemplate('--write', 'PUT /{key}'),
    status: parseStatusTemplate('GET /status .raft.state .epoch'),
    start: 'echo {id} {index} {host}:{port} {peerPort} {peers} {members} {clientUrls} ${unset}',
    nodes: 2,
  });
  writeFileSync(file, text);
  const { target } = await loadTargetFile(file);
  const nodes = [1, 2].map((i) => ({
    id: nodeId(`n${i}`),
    host: `h${i}`,
    clientPort: 8,
    peerPort: 9,
  }));
  const request = { clusterId: 'c', dataDir: folder, initial: [], settings: {} };
  const spec = target.launch?.({ ...request, ...buildAddressFields(nodeId('n2'), nodes) });
  expect(execFileSync(spec?.command ?? '', spec?.args ?? []).toString()).toBe(
    'n2 2 h2:8 9 h1:9 n1=h1:9,n2=h2:9 http://h1:8,http://h2:8\n',
  );
  const server = createServer((_, response) =>
    response.end('{"raft":{"state":"Primary"},"epoch":"4"}'),
  );
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await target.probe(url, 60 * SECOND)).toMatchObject({ role: 'leader', term: 4 });
});
