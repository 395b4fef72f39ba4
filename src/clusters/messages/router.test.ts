import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { nameMaelstromNodes } from './launch.ts';
import { MessageRouter } from './router.ts';

const FORWARD = [{ from: nodeId('n0'), to: nodeId('n1') }];

function connectTwoNodes() {
  const nodes = nameMaelstromNodes(2);
  const router = new MessageRouter({ nodes, seed: '1', clock: { now: () => 0 } });
  const connect = (name: string) => {
    const [input, output] = [new PassThrough(), new PassThrough()];
    let text = '';
    input.on('data', (chunk) => (text += chunk));
    router.connect(nodeId(name), input, output);
    return {
      send: (dest: string, body: string) =>
        output.write(`{"src":"${name}","dest":"${dest}","body":${body}}\n`),
      /** Returns the lines after `init`. */
      async receive() {
        await nextTurn();
        return text.trimEnd().split('\n').slice(1);
      },
    };
  };
  return Object.assign(router, { n0: connect('n0'), n1: connect('n1') });
}

const bodies = (lines: readonly string[]) => lines.map((line) => JSON.parse(line).body);

test('a one-way cut drops messages for good, and spares the other direction and the services', async () => {
  using net = connectTwoNodes();
  const cut = await net.links.cut(FORWARD);
  net.n0.send('n1', '1');
  net.n1.send('n0', '2');
  net.n0.send('lin-tso', '{"type":"ts","msg_id":7}');
  expect(bodies(await net.n0.receive())).toEqual(
    expect.arrayContaining([2, { type: 'ts_ok', ts: 0, in_reply_to: 7 }]),
  );
  await cut[Symbol.asyncDispose]();
  net.n0.send('n1', '3');
  expect(bodies(await net.n1.receive())).toEqual([3]);
  expect(net.countMessages().routed).toMatchObject({
    betweenNodes: 3,
    withServices: 2,
    dropped: 1,
  });
});

test.each([
  ['reorder', [2, 1]],
  ['duplicate', [1, 2, expect.any(Number), expect.any(Number)]],
] as const)('the fault %s changes the delivered messages', async (type, expected) => {
  using net = connectTwoNodes();
  await net.links.disturbMessages(FORWARD, type, 1);
  net.n0.send('n1', '1');
  net.n0.send('n1', '2');
  await vi.waitFor(async () => expect(bodies(await net.n1.receive())).toEqual(expected), 60_000);
});

test('nodes and services receive 64-bit integers with all their digits', async () => {
  using net = connectTwoNodes();
  net.n0.send('n1', '9007199254740993');
  net.n0.send('lin-kv', '{"type":"write","key":1,"value":9007199254740993,"msg_id":1}');
  net.n0.send('lin-kv', '{"type":"cas","key":1,"from":9007199254740992,"to":0,"msg_id":2}');
  net.n0.send('lin-kv', '{"type":"read","key":1,"msg_id":3}');
  const [, refused, read] = await net.n0.receive();
  expect(refused).toContain('"code":22');
  for (const line of [read, ...(await net.n1.receive())])
    expect(line).toContain(':9007199254740993');
});

test('a message to an unknown name is a usage error', async () => {
  using net = connectTwoNodes();
  net.n0.send('n2', '{}');
  await nextTurn();
  expect(net.error).toMatchObject({ kind: 'usage', code: 'GONG-E610' });
});

test('a service does not respond to itself', async () => {
  using net = connectTwoNodes();
  net.n0.send('lin-kv', '{"type":"read","key":1},"src":"lin-kv"');
  await nextTurn();
  expect(net.error).toMatchObject({ kind: 'usage', code: 'GONG-E610' });
});
