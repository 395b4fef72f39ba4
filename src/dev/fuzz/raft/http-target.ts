import assert from 'node:assert/strict';
import fc from 'fast-check';
import { sendOnNewConnection } from './connection.ts';
import { FuzzedProcessCluster } from './live-cluster.ts';
import { concatBytes, mutateByteCopy, mutations } from './mutation.ts';
import type { FuzzerFunction } from './target.ts';

const CONCURRENT_CONNECTIONS = 64;
/** The fuzzer closes a connection on which the node waits for a body that never arrives. */
const IDLE_CLOSE_TIMEOUT_MS = 50;

const key = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom('a', 'b') },
  fc.constantFrom('k', 'a%20b', '%ff', '%', '..', '%2e%2e', '%00', '', '\u00fc', 'x'.repeat(600)),
  fc.string({ unit: 'binary-ascii', maxLength: 6 }),
);
const path = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .tuple(
        fc.constantFrom('/kv/', '/set/', '/queue/', '/lock/', '/sessions/', '/'),
        key,
        fc.constantFrom('', '/cas', '/incr', '/append', '/enqueue', '/dequeue', '/acquire', '/'),
        fc.constantFrom('', '?consistency=stale', '?consistency=', '?consistency=no', '?&=&', '#x'),
      )
      .map((parts) => parts.join('')),
  },
  fc.constantFrom(
    '/txn',
    '/sessions',
    '/cluster/members',
    '/cluster/transfer',
    '/status',
    '/config',
    '/metrics',
    '/healthz',
    '*',
    '//',
    'http://elsewhere/kv/k',
    '/kv/../status',
    `/${'x'.repeat(20_000)}`,
  ),
);
const method = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom('GET', 'PUT', 'POST', 'DELETE') },
  fc.constantFrom('HEAD', 'OPTIONS', 'PATCH', 'CONNECT', 'TRACE', 'get', 'PRI', 'NONSENSE', ''),
);

/** Generates bodies that the API almost accepts, and arbitrary JSON. */
const json = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom('{"value":"v"}', '{"from":null,"to":"v"}', '{"by":1}') },
  fc.constantFrom(
    '{"value":4}',
    '{"value":"\\ud800"}',
    '{"__proto__":{"value":"v"}}',
    '{"value":"v","value":null}',
    '{"by":1e999}',
    '{"by":-0.5}',
    '{"compares":[],"then":[],"else":[]}',
    '{"compares":[{}],"then":[{"type":"put"}],"else":null}',
    '{"voters":[],"addresses":{}}',
    '{"voters":["n1",null,{}],"addresses":[]}',
    '{"to":"nobody"}',
    '[]',
    'null',
    '""',
    '{"value":',
    '['.repeat(5000),
    `{"value":"${'v'.repeat(300_000)}"}`,
  ),
  fc.json({ maxDepth: 3 }),
);
const body = fc.oneof(
  { weight: 3, arbitrary: json.map((text): Uint8Array => new TextEncoder().encode(text)) },
  fc.uint8Array({ maxLength: 60 }),
  fc.constant(new Uint8Array(0)),
);
/** Selects how the length of the body is declared. */
const framing = fc.oneof(
  { weight: 20, arbitrary: fc.constant('right') },
  fc.constantFrom(
    'short',
    'long',
    'huge',
    'none',
    'twice',
    'chunked',
    'bad-chunk',
    'both',
    'minus',
  ),
);
const header = fc.oneof(
  { weight: 40, arbitrary: fc.constant('accept: */*') },
  fc.constantFrom(
    'gong-session: 1/1',
    'gong-session: 9007199254740993/-1',
    'gong-session: x',
    'expect: 100-continue',
    'expect: nonsense',
    'upgrade: websocket\r\nconnection: upgrade',
    'connection: close',
    'authorization: Bearer x',
    `long: ${'x'.repeat(17_000)}`,
    'no colon',
    ': no name',
    'folded: a\r\n b',
    'bad\u0000name: x',
  ),
);

/** Mutations of valid requests reach deeper code than random requests do. */
const wellFormed = fc.constantFrom<readonly [method: string, path: string, body: string]>(
  ['GET', '/kv/a', ''],
  ['GET', '/kv/a?consistency=stale', ''],
  ['PUT', '/kv/a', '{"value":"v"}'],
  ['DELETE', '/kv/a', ''],
  ['POST', '/kv/a/cas', '{"from":"v","to":"w"}'],
  ['POST', '/kv/n/incr', '{"by":1}'],
  ['POST', '/kv/a/append', '{"value":"x"}'],
  [
    'POST',
    '/txn',
    '{"compares":[{"key":"a","is":"=","value":"v"}],"success":[{"type":"get","key":"a"}]}',
  ],
  [
    'POST',
    '/txn',
    '{"success":[{"type":"put","key":"a","value":"v"},{"type":"incr","key":"n","by":2}]}',
  ],
  ['POST', '/set/s', '{"add":"x"}'],
  ['POST', '/set/s', '{"remove":"x"}'],
  ['GET', '/set/s', ''],
  ['POST', '/queue/q/enqueue', '{"value":"x"}'],
  ['POST', '/queue/q/dequeue', ''],
  ['GET', '/queue/q', ''],
  ['POST', '/lock/l/acquire', '{"owner":"me","ttlMs":1000}'],
  ['POST', '/lock/l/renew', '{"token":1,"ttlMs":1000}'],
  ['POST', '/lock/l/release', '{"token":1}'],
  ['GET', '/lock/l', ''],
  ['POST', '/sessions', ''],
  ['POST', '/sessions/1', ''],
  ['DELETE', '/sessions/1', ''],
  ['GET', '/cluster/members', ''],
  ['POST', '/cluster/members', '{"voters":["n1","n2","n3"],"addresses":{}}'],
  ['POST', '/cluster/transfer', '{"to":"n2"}'],
  ['POST', '/cluster/transfer', '{}'],
  ['GET', '/kv/a?consistency=lease', ''],
  ['GET', '/status', ''],
  ['GET', '/config', ''],
  ['GET', '/metrics', ''],
);

const headers = fc.array(header, { maxLength: 2 });
const valid = fc.tuple(wellFormed, headers).map(([[verb, target, text], more]) =>
  encodeHttpRequest({
    method: verb,
    path: target,
    version: 'HTTP/1.1',
    headers: more,
    framing: 'right',
    body: new TextEncoder().encode(text),
  }),
);

const wrong = fc
  .record({
    method,
    path,
    version: fc.oneof(
      { weight: 40, arbitrary: fc.constant('HTTP/1.1') },
      fc.constantFrom('HTTP/1.0', 'HTTP/2.0', 'HTTP/9', 'x', ''),
    ),
    headers,
    framing,
    body,
  })
  .map((parts) => encodeHttpRequest(parts));
const request = fc.oneof(valid, wrong);

const stream = fc.record({
  to: fc.nat({ max: 2 }),
  requests: fc.array(request, { minLength: 1, maxLength: 4 }),
  damage: fc.oneof({ weight: 3, arbitrary: fc.constant([]) }, mutations),
});

/**
 * Sends pipelined, malformed requests to all nodes. Each must get a response other than 500, or its
 * connection must close.
 */
export const fuzzHttp: FuzzerFunction = async (options) => {
  await using cluster = await FuzzedProcessCluster.start({ hasToken: false });
  const load = { stream, connections: CONCURRENT_CONNECTIONS, batchesPerHealthCheck: 25 };
  return await cluster.sendFuzzedStreams(options, load, async ({ to, requests, damage }) => {
    const { bytes } = mutateByteCopy(concatBytes(...requests), damage);
    const { clientPort } = cluster.node(to);
    return extractResponseStatuses(
      await sendOnNewConnection(clientPort, bytes, IDLE_CLOSE_TIMEOUT_MS),
    );
  });
};

/** Lists the status of each response, and throws on a 500. */
function extractResponseStatuses(answer: string): readonly string[] {
  const statuses = [...answer.matchAll(/^HTTP\/1\.1 (\d{3}) /gm)].map(([, status]) => status ?? '');
  assert.ok(!statuses.includes('500'), `the node failed: ${answer.slice(0, 2000)}`);
  return statuses.length === 0
    ? ['closed without a response']
    : statuses.map((s) => `responded with ${s}`);
}

interface RawRequest {
  readonly method: string;
  readonly path: string;
  readonly version: string;
  readonly headers: readonly string[];
  readonly framing: string;
  readonly body: Uint8Array;
}

function encodeHttpRequest(raw: RawRequest): Uint8Array {
  const lines = [
    `${raw.method} ${raw.path} ${raw.version}`,
    'host: x',
    ...raw.headers,
    ...bodyLengthHeaders(raw.framing, raw.body.length),
  ];
  const head = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`);
  if (raw.framing !== 'chunked' && raw.framing !== 'bad-chunk') return concatBytes(head, raw.body);
  const size = raw.framing === 'chunked' ? raw.body.length.toString(16) : 'xyz';
  return concatBytes(head, Buffer.from(`${size}\r\n`), raw.body, Buffer.from('\r\n0\r\n\r\n'));
}

function bodyLengthHeaders(form: string, length: number): readonly string[] {
  const right = `content-length: ${length}`;
  const long = `content-length: ${length + 1}`;
  const chunked = 'transfer-encoding: chunked';
  const byForm: Readonly<Record<string, readonly string[]>> = {
    short: [`content-length: ${Math.max(0, length - 1)}`],
    long: [long],
    huge: ['content-length: 9007199254740993'],
    none: [],
    twice: [right, long],
    chunked: [chunked],
    'bad-chunk': [chunked],
    both: [chunked, right],
    minus: ['content-length: -1'],
  };
  return byForm[form] ?? [right];
}
