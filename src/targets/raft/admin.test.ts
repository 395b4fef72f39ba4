import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget, raftAdmin } from './index.ts';

/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;

interface RecordedRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly body: string;
}

/** Starts a server with a fixed response. With `undefined`, it drops the connection. */
async function startFakeNode(status: number, result: unknown) {
  const requests: RecordedRequest[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body): void => {
      requests.push({ method: request.method, url: request.url, body });
      if (result === undefined) return void request.socket.destroy();
      response.writeHead(status).end(typeof result === 'string' ? result : JSON.stringify(result));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : 0;
  return { url: `http://127.0.0.1:${port}`, requests };
}

const names = (...all: readonly string[]) => all.map(nodeId);

test('the Raft admin client reads the members from /cluster/members', async () => {
  const members = { voters: ['n1', 'n6'], outgoing: ['n1', 'n2'], learners: ['n7'] };
  const { url, requests } = await startFakeNode(200, { ...members, term: 4, servedBy: 'n1' });
  expect(await raftAdmin.members(url, GENEROUS_TIMEOUT_NS)).toEqual({
    ...members,
    isCommitted: true,
  });
  expect(requests).toEqual([{ method: 'GET', url: '/cluster/members', body: '' }]);
});

test('an uncommitted membership is reported as not committed', async () => {
  const { url } = await startFakeNode(200, {
    voters: ['n1'],
    outgoing: [],
    learners: [],
    committed: false,
  });
  expect(await raftAdmin.members(url, GENEROUS_TIMEOUT_NS)).toMatchObject({ isCommitted: false });
});

test.each([
  ['a response that is not JSON', 200, '<html>'],
  ['a voters field that is not a list', 200, { voters: 'n1', outgoing: [], learners: [] }],
  ['a voter name that is not a string', 200, { voters: [1], outgoing: [], learners: [] }],
  ['an error status', 503, { voters: [], outgoing: [], learners: [] }],
  ['a dropped connection', 200, undefined],
])('the member list is undefined after %s', async (_, status, result) => {
  const { url } = await startFakeNode(status, result);
  expect(await raftAdmin.members(url, GENEROUS_TIMEOUT_NS)).toBeUndefined();
});

test('membership changes and leadership transfers identify nodes by name', async () => {
  const { url, requests } = await startFakeNode(200, {});
  expect(await raftAdmin.changeMembers(url, names('n1', 'n6'), GENEROUS_TIMEOUT_NS)).toEqual({
    type: 'done',
  });
  expect(await raftAdmin.transferLeadership(url, nodeId('n3'), GENEROUS_TIMEOUT_NS)).toEqual({
    type: 'done',
  });
  expect(requests).toEqual([
    { method: 'POST', url: '/cluster/members', body: '{"voters":["n1","n6"]}' },
    { method: 'POST', url: '/cluster/transfer', body: '{"to":"n3"}' },
  ]);
});

test('an admin error counts as refused only if the node marks it as definite', async () => {
  const outcome = async (status: number, result: unknown) => {
    const { url } = await startFakeNode(status, result);
    return raftAdmin.changeMembers(url, names('n1'), GENEROUS_TIMEOUT_NS);
  };
  const error = 'another change is under way';
  expect(await outcome(503, { error, definite: true })).toEqual({
    type: 'refused',
    error: `503 "${error}"`,
  });
  expect(await outcome(503, { error, definite: false })).toMatchObject({ type: 'unknown' });
  expect(await outcome(500, 'oops')).toEqual({ type: 'unknown', error: '500 null' });
  expect(await outcome(200, undefined)).toMatchObject({ type: 'unknown' });
});

test('an admin request to a closed port counts as refused', async () => {
  const outcome = await raftAdmin.transferLeadership(
    'http://127.0.0.1:9',
    nodeId('n1'),
    GENEROUS_TIMEOUT_NS,
  );
  expect(outcome).toMatchObject({ type: 'refused' });
});

test('an initial member is launched with --initial, and a spare node with --join', () => {
  const all = names('n1', 'n2', 'n3');
  const args = (node: string, initial: readonly string[]) =>
    makeRaftTarget().launch({
      node: nodeId(node),
      nodes: [],
      clusterId: 'c',
      dataDir: '/d',
      host: '127.0.0.1',
      clientPort: 1,
      peerPort: 2,
      peers: all.filter((id) => id !== node).map((id) => ({ id, host: '127.0.0.1', port: 3 })),
      initial: names(...initial),
      settings: {},
    }).args;
  expect(args('n1', ['n1', 'n2'])).toContain('--initial=n1,n2');
  expect(args('n3', ['n1', 'n2'])).toContain('--join');
  expect(args('n3', ['n1', 'n2']).join(' ')).not.toContain('--initial');
  const plain = args('n3', ['n1', 'n2', 'n3']).join(' ');
  expect(plain).not.toMatch(/--join|--initial/);
});
