import { cpSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { NODEJS_RUNTIME_FLAGS } from '../../../raft/node/config.ts';
import { listFieldTypes, type StableOutputFields } from '../documents.ts';
import { startProcess, createTempDirectory } from '../gong.ts';
import { unexpectedExit } from '../inconclusive.ts';
import { waitUntil } from '../processes.ts';
import { must } from '../scenario.ts';
import { type ReleaseKitTestContext, readKitJson } from './kit.ts';
import { freePort } from '../../../raft/node/testing/ports.ts';

/**
 * One request for each route of the node's HTTP API, with its body. No lock has token 1, and no
 * session has id 1.
 */
const REQUEST_BODY_BY_ROUTE: Readonly<Record<string, object | undefined>> = {
  'PUT /kv/new': { value: '1' },
  'GET /kv/new': undefined,
  'POST /kv/new/cas': { from: '1', to: '2' },
  'POST /kv/new/incr': { by: 1 },
  'POST /kv/new/append': { value: 'x' },
  'DELETE /kv/new': undefined,
  'POST /txn': { compares: [], success: [{ type: 'get', key: 'a' }], failure: [] },
  'POST /set/new': { add: 'x' },
  'GET /set/new': undefined,
  'POST /queue/new/enqueue': { value: 'x' },
  'GET /queue/new': undefined,
  'POST /queue/new/dequeue': undefined,
  'POST /lock/new/acquire': { owner: 'me', ttlMs: 3_600_000 },
  'GET /lock/new': undefined,
  'POST /lock/new/renew': { token: 1, ttlMs: 1000 },
  'POST /lock/new/release': { token: 1 },
  'POST /sessions': undefined,
  'POST /sessions/1': undefined,
  'DELETE /sessions/1': undefined,
  'GET /cluster/members': undefined,
  'POST /cluster/members': { voters: ['n1'] },
  'POST /cluster/transfer': { to: 'n1' },
  'GET /status': undefined,
  'GET /config': undefined,
  'GET /metrics': undefined,
  'GET /healthz': undefined,
};

interface ResponseBody {
  readonly value?: unknown;
  readonly applied?: boolean;
  readonly role?: string;
}

type RequestSender = (route: string, more?: RequestInit) => Promise<Response>;
type JsonRequestSender = (route: string, more?: RequestInit) => Promise<ResponseBody>;

/** An entry of `held.json`: the session and the lock that a client held when the data were stored. */
interface HeldSessionAndLock {
  readonly session: number;
  /** A key with a number, which the session increments. */
  readonly counter: string;
  /**
   * The stored response to the session's first write, if it made one. That write incremented the
   * counter.
   */
  readonly firstAnswer?: number;
  readonly lock: string;
  readonly owner: string;
  readonly token: number;
}

/**
 * Starts a node on a copy of `node-data`, verifies its values, sessions and locks, and then calls
 * every route.
 *
 * @returns the responses by route
 * @throws if the node has lost any of the stored state
 */
export async function verifyReleasedNodeData({
  kit,
  root,
  id,
}: ReleaseKitTestContext): Promise<Readonly<Record<string, StableOutputFields>>> {
  await using data = await createTempDirectory();
  cpSync(path.join(kit, 'node-data'), data.path, { recursive: true });
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const flags = [
    '--id=n1',
    `--data-dir=${data.path}`,
    `--client-port=${clientPort}`,
    `--peer-port=${peerPort}`,
    // A slow disk must not turn a write into a timeout.
    '--set=raft.requestTimeout=30s',
  ];
  const program = path.join(root, 'dist/src-raft-node-main.js');
  const node = startProcess([...NODEJS_RUNTIME_FLAGS, program, ...flags], { id });
  const send: RequestSender = async (route, more = {}) => {
    const [method = '', url = ''] = route.split(' ');
    const options = { method, signal: AbortSignal.timeout(60_000), ...more };
    return fetch(`http://127.0.0.1:${clientPort}${url}`, options);
  };
  const sendJson: JsonRequestSender = async (route, more) =>
    (await (await send(route, more)).json()) as ResponseBody;
  try {
    await waitUntil('the node to lead', 60_000, async () => {
      if (node.child.exitCode !== null)
        throw unexpectedExit(node.child.exitCode, `the node exited: ${node.stderrSoFar()}`);
      const status = await sendJson('GET /status').catch(() => undefined);
      return status?.role === 'leader';
    });
    const expected = readKitJson(kit, 'node-data/expected.json') as Record<string, unknown>;
    for (const [route, value] of Object.entries(expected)) {
      const answer = await sendJson(route);
      must(isDeepStrictEqual(answer.value, value), `${route}: ${JSON.stringify(answer)}`);
    }
    for (const held of readKitJson(kit, 'held.json') as readonly HeldSessionAndLock[]) {
      await verifySessionSurvived(sendJson, held);
      await verifyLockSurvived(sendJson, held);
    }
    return await collectRouteOutputs(send);
  } finally {
    node.child.kill('SIGTERM');
    await node.ended;
  }
}

function assertResponseCorrect(what: string, answer: ResponseBody, isRight: boolean): void {
  must(isRight, `${what}: ${JSON.stringify(answer)}`);
}

/**
 * Verifies that the session is alive and that a retried write takes effect once, even across the
 * upgrade.
 */
async function verifySessionSurvived(
  sendJson: JsonRequestSender,
  { session, counter, firstAnswer }: HeldSessionAndLock,
): Promise<void> {
  const keepAlive = await sendJson(`POST /sessions/${session}`);
  assertResponseCorrect('a keep-alive', keepAlive, keepAlive.applied === true);
  const increment = async (sequence: number): Promise<ResponseBody> => {
    const headers = { 'gong-session': `${session}/${sequence}` };
    return sendJson(`POST /kv/${counter}/incr`, { headers, body: '{"by":1}' });
  };
  if (firstAnswer !== undefined) {
    const stored = await increment(1);
    assertResponseCorrect('a retry of a stored write', stored, stored.value === firstAnswer);
  }
  const [first, second] = [await increment(2), await increment(2)];
  const isOnce = typeof first.value === 'number' && first.value === second.value;
  assertResponseCorrect('a retry of a new write', second, isOnce);
}

/**
 * Verifies that the lock is held until its owner releases it, and that the next token is greater.
 */
async function verifyLockSurvived(
  sendJson: JsonRequestSender,
  { lock, owner, token }: HeldSessionAndLock,
): Promise<void> {
  const holder = await sendJson(`GET /lock/${lock}`);
  const { value } = holder;
  const isHeld = typeof value === 'object' && value !== null && 'owner' in value;
  assertResponseCorrect('the holder of the lock', holder, isHeld && value.owner === owner);
  const acquire = { body: '{"owner":"another","ttlMs":1000}' };
  const refused = await sendJson(`POST /lock/${lock}/acquire`, acquire);
  assertResponseCorrect('acquiring a held lock', refused, refused.applied === false);
  const released = await sendJson(`POST /lock/${lock}/release`, {
    body: JSON.stringify({ token }),
  });
  assertResponseCorrect('releasing the lock', released, released.applied === true);
  const taken = await sendJson(`POST /lock/${lock}/acquire`, acquire);
  assertResponseCorrect(
    'the next token',
    taken,
    typeof taken.value === 'number' && taken.value > token,
  );
}

async function collectRouteOutputs(
  send: RequestSender,
): Promise<Readonly<Record<string, StableOutputFields>>> {
  const outputs: Record<string, StableOutputFields> = {};
  for (const [route, body] of Object.entries(REQUEST_BODY_BY_ROUTE)) {
    const response = await send(route, body && { body: JSON.stringify(body) });
    const text = await response.text();
    const fields =
      route === 'GET /metrics' ? parseMetricTypes(text) : listFieldTypes(JSON.parse(text));
    outputs[route] = { fields, values: { status: response.status } };
  }
  return outputs;
}

/** Parses the type of each of Gong's own metrics. */
function parseMetricTypes(text: string): StableOutputFields['fields'] {
  const declarations = text.matchAll(/^# TYPE (gong_\w+) (\w+)$/gm);
  return Object.fromEntries(Array.from(declarations, ([, name = '', type = '']) => [name, type]));
}
