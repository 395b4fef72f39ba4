import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '../../lib/exit-codes.ts';
import { formatDigest, takeWebhookFromEnv } from './digest.ts';
import type { NightlyFinding, NightlyResult } from './result.ts';

const FINDING: NightlyFinding = {
  name: 'store: <!channel> `rm`\n@all',
  sentence: 'a read returned 1, but 2 was written before',
  runs: [],
  again: null,
};

const NIGHT: NightlyResult = {
  schema: 1,
  night: '20261221T020000Z-nightly',
  suite: 'nightly',
  startedAt: '2026-12-21T02:00:00.000Z',
  exit: EXIT.violation,
  seconds: 3600,
  findings: Array.from({ length: 20 }, () => FINDING),
  controls: { planted: 12, found: 11 },
  earlierControls: { planted: 0, found: 0 },
  blind: null,
  reasons: [],
  excused: [],
  cells: [{ cell: 'store register', runs: 30, exit: 1, why: null, lastAt: null }],
  problems: ['the disk was full'],
};

beforeEach(() => {
  for (const name of Object.keys(process.env)) {
    if (/_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  }
});

afterEach(() => {
  vi.unstubAllEnvs();
});

/** Starts a webhook server and returns its URL, which contains a secret. */
async function webhook(answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret`;
}

/** Sends the digest to the URL and returns the printed warnings. */
async function sendAndCapture(address: string): Promise<string> {
  vi.stubEnv('GONG_DIGEST_WEBHOOK', address);
  let warnings = '';
  const send = takeWebhookFromEnv((line) => (warnings += line));
  await send(NIGHT);
  expect(warnings).not.toContain('secret');
  return warnings;
}

test('the digest is posted once, as JSON with a text field', async () => {
  const bodies: unknown[] = [];
  const address = await webhook((request, response) => {
    void text(request).then((body) => {
      bodies.push([request.method, request.headers['content-type'], JSON.parse(body)]);
      response.end('ok');
    });
  });
  expect(await sendAndCapture(address)).toBe('');
  expect(bodies).toEqual([['POST', 'application/json', { text: formatDigest(NIGHT) }]]);
});

test("the digest has at most ten lines and escapes chat mentions in the store's output", () => {
  vi.stubEnv('GITHUB_RUN_ID', undefined);
  vi.stubEnv('CI_JOB_URL', 'https://ci.example/jobs/7');
  const lines = formatDigest(NIGHT).split('\n');
  expect(lines).toHaveLength(10);
  expect(lines).toContain(
    "- `store: ‹!channel› 'rm' @all: a read returned 1, but 2 was written before`",
  );
  expect(lines.at(-1)).toBe('https://ci.example/jobs/7');
});

test('the webhook URL is removed from the environment that runs inherit', () => {
  vi.stubEnv('GONG_DIGEST_WEBHOOK', 'https://chat.example/secret');
  takeWebhookFromEnv(() => {});
  expect(process.env['GONG_DIGEST_WEBHOOK']).toBeUndefined();
});

test('without a webhook, no digest is sent and no warning is printed', async () => {
  expect(await sendAndCapture('')).toBe('');
});

test.each([
  ['rejects the digest', 403, 'status 403'],
  ['redirects', 302, 'status 302'],
])('a webhook that %s causes a warning that omits its URL', async (_name, status, expected) => {
  const address = await webhook((_request, response) => {
    response.writeHead(status, { location: '/elsewhere' }).end();
  });
  expect(await sendAndCapture(address)).toContain(expected);
});

test('a webhook that closes the connection causes a warning', async () => {
  const address = await webhook((request) => request.socket.destroy());
  expect(await sendAndCapture(address)).toContain('cannot be reached');
});

test('a webhook that never responds times out', async () => {
  const address = await webhook(() => {});
  const soon = vi
    .spyOn(AbortSignal, 'timeout')
    .mockReturnValue(AbortSignal.abort(new DOMException('', 'TimeoutError')));
  onTestFinished(() => soon.mockRestore());
  expect(await sendAndCapture(address)).toContain('within 10 s');
});

test('an invalid webhook URL is reported before the suite starts', () => {
  vi.stubEnv('GONG_DIGEST_WEBHOOK', 'chat.example/secret');
  const warnings: string[] = [];
  takeWebhookFromEnv((line) => void warnings.push(line));
  expect(warnings).toEqual([expect.stringMatching(/GONG-E420.*https:\/\/\n$/)]);
});

test('credentials in the webhook URL are sent as basic authentication', async () => {
  const sent: unknown[] = [];
  const address = await webhook((request, response) => {
    sent.push(request.headers.authorization);
    response.end();
  });
  expect(await sendAndCapture(address.replace('//', '//ci:secret%40@'))).toBe('');
  expect(sent).toEqual([`Basic ${btoa('ci:secret@')}`]);
});

/** Starts a proxy that answers plain requests itself and refuses tunnels. */
async function startProxy(): Promise<{ readonly host: string; readonly requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    response.end();
  });
  server.on('connect', (request, socket) => {
    requests.push(`CONNECT ${request.url}`);
    socket.on('error', () => {}).end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

test.each(['http://', ''])('HTTP_PROXY=%shost is used unless NO_PROXY matches', async (scheme) => {
  const { host, requests } = await startProxy();
  const address = await webhook((_request, response) => response.end());
  vi.stubEnv('HTTP_PROXY', `${scheme}${host}`);
  expect(await sendAndCapture(address)).toBe('');
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  expect(await sendAndCapture(address)).toBe('');
  expect(requests).toEqual([`POST ${address}`]);
});

test("a tunnel that HTTPS_PROXY refuses is reported without the proxy's password", async () => {
  const { host, requests } = await startProxy();
  const address = (await webhook(() => {})).replace('http:', 'https:');
  vi.stubEnv('HTTPS_PROXY', `http://ci:secret@${host}`);
  expect(await sendAndCapture(address)).toMatch(/GONG-E420.*proxy refused.*407.*HTTPS_PROXY/);
  expect(requests).toEqual([`CONNECT ${new URL(address).host}`]);
});
