import { expect, test } from 'vitest';
import { parseClusterNodes } from './cluster-nodes.ts';

test.each([
  ['10.0.0.1:7000@17000', ['10.0.0.1:7000']],
  ['10.0.0.1:7000', ['10.0.0.1:7000']],
  ['2001:DB8::1:7000@17000', ['[2001:db8::1]:7000']],
  ['::1:7000@17000,', ['[::1]:7000']],
  ['10.0.0.1:7000@17000,Node-1.example', ['node-1.example:7000', '10.0.0.1:7000']],
  ['10.0.0.1:7000@17000,,shard-id=ab', ['10.0.0.1:7000']],
  [':7000@17000', []],
  ['user@host/path:7000@17000', []],
])('the address %s is read as %j', (address, addresses) => {
  const [node] = parseClusterNodes(`a ${address} master - 0 0 1 connected 0-5\n`);
  expect(node?.addresses).toEqual(addresses);
});

test('flags decide whether a node has joined, has an address and is down', () => {
  const nodes = parseClusterNodes(
    [
      'a h:1@2 myself,master - 0 0 1 connected 0-5 7 [7->-b] [9-<-b] 16384',
      'b h:3@4 slave,fail? a 0 0 1 connected',
      'c h:5@6 slave,fail a 0 0 1 disconnected',
      'd :0@0 slave,noaddr a 0 0 1 disconnected',
      'e h:7@8 handshake - 0 0 0 connected',
      '',
    ].join('\n'),
  );
  expect(nodes).toMatchObject([
    {
      id: 'a',
      isMyself: true,
      isReplica: false,
      primaryId: undefined,
      slots: [
        [0, 5],
        [7, 7],
      ],
    },
    { id: 'b', isReplica: true, primaryId: 'a', hasFailed: false },
    { id: 'c', hasFailed: true },
    { id: 'd', addresses: [] },
  ]);
});
