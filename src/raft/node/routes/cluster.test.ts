import { Readable } from 'node:stream';
import type http from 'node:http';
import { expect, test } from 'vitest';
import { nodeId } from '../../core/types.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from '../../driver/membership.ts';
import { TestDriverCluster } from '../../driver/testing/drivers.ts';
import { JsonBodyReader } from '../json-body.ts';
import { serveClusterMembers, type MembershipDriverMethods } from './cluster.ts';

const drivers = new TestDriverCluster(1);
await drivers.startAll();
const status = drivers.driver(nodeId('n1')).status();

/** Returns a fake driver that records membership changes and gives each the same response. */
function fakeControl(answer: MembershipChangeResponse) {
  const changes: RequestedVoterSet[] = [];
  const control: MembershipDriverMethods = {
    status: () => status,
    changeMembers(change, done) {
      changes.push(change);
      done(answer);
    },
  };
  return { control, asked: changes };
}

const OK = fakeControl({ type: 'ok', index: 7 });

function call(method: string, text: string, control: MembershipDriverMethods, rest = 'members') {
  const request = Readable.from([Buffer.from(text)]) as http.IncomingMessage;
  request.headers = {};
  return serveClusterMembers({ control, bodies: new JsonBodyReader(4096), request, method, rest });
}

test('GET /cluster/members returns the configuration, its log index and the leader', async () => {
  const { status: code, body } = await call('GET', '', OK.control);
  expect(code).toBe(200);
  expect(body).toEqual({
    voters: ['n1'],
    outgoing: [],
    learners: [],
    addresses: {},
    index: 0,
    joint: false,
    committed: true,
    leader: null,
    term: 0,
    servedBy: 'n1',
  });
});

test('POST /cluster/members submits the change and returns its log index', async () => {
  const text = '{"voters":["n1","n4"],"addresses":{"n4":"127.0.0.1:7104"}}';
  const answer = await call('POST', text, OK.control);
  expect(answer).toEqual({ status: 200, body: { voters: ['n1', 'n4'], index: 7 } });
  expect(OK.asked).toEqual([
    { voters: ['n1', 'n4'], addresses: new Map([['n4', '127.0.0.1:7104']]) },
  ]);
});

test.each([
  ['refused', true],
  ['unknown', false],
] as const)(
  'a membership change with the outcome %s gets a 503 with definite=%s',
  async (type, definite) => {
    const { control } = fakeControl({ type, error: 'so it is' });
    expect(await call('POST', '{"voters":["n1"]}', control)).toEqual({
      status: 503,
      body: { error: 'so it is', definite },
    });
  },
);

test.each([
  ['{}', /voters must be a list/],
  ['{"voters":[]}', /voters must be a list/],
  ['{"voters":"n1"}', /voters must be a list/],
  [JSON.stringify({ voters: Array.from({ length: 101 }, (_, i) => `n${i}`) }), /1 to 100 names/],
  ['{"voters":[1]}', /non-empty string/],
  ['{"voters":[""]}', /non-empty string/],
  ['{"voters":["\\ud800"]}', /non-empty string/],
  [`{"voters":["${'x'.repeat(129)}"]}`, /longer than 128 bytes/],
  ['{"voters":["n1","n1"]}', /twice/],
  ['{"voters":["n1"],"addresses":[]}', /addresses must be an object/],
  ['{"voters":["n1"],"addresses":{"n2":"a:1"}}', /n2, which is not among the voters/],
  ['{"voters":["n1"],"addresses":{"n1":"a"}}', /must be HOST:PORT/],
  ['{"voters":["n1"],"addresses":{"n1":"a:0"}}', /must be HOST:PORT/],
  ['{"voters":["n1"],"addresses":{"n1":"a:65536"}}', /must be HOST:PORT/],
  ['{"voters":["n1"],"addresses":{"n1":"a b:1"}}', /must be HOST:PORT/],
  ['{"voters":["n1"],"addresses":{"n1":7}}', /must be HOST:PORT/],
])('the membership request %s is rejected before it reaches the driver', async (text, why) => {
  const { control, asked: changes } = fakeControl({ type: 'ok', index: 1 });
  await expect(call('POST', text, control)).rejects.toThrow(why);
  expect(changes).toEqual([]);
});

test('an unknown cluster path gets a 404 and an unsupported method a 405', async () => {
  await expect(call('POST', '{}', OK.control, 'member')).rejects.toMatchObject({ status: 404 });
  await expect(call('PUT', '{}', OK.control)).rejects.toMatchObject({ status: 405 });
});
