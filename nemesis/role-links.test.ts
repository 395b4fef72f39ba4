import { expect, test } from 'vitest';
import { nodeId } from '../src/contracts/names.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { buildRoleLinkShape, servicesCut } from './role-links.ts';

const nodes = ['n1', 'n2', 'n3'].map(nodeId);

test.each([
  ['leader-from=etcd', [['n2'], ['role=etcd']]],
  ['leader-from=etcd+nodes', [['n2'], ['n1', 'n3', 'role=etcd']]],
  ['all-from=pd+tikv', [nodes, ['role=pd', 'role=tikv']]],
])('partition:%s separates %j', (name, groups) => {
  const view = { nodes, voters: nodes, leader: nodes[1] };
  expect(buildRoleLinkShape(name, servicesCut)?.resolve(view, makeRandom('1'))?.value).toEqual({
    groups,
  });
});

test.each(['from=', 'from=nodes', 'from=a+', 'ring-from=a', 'role=a'])(
  '%s is not a partition from a role',
  (name) => {
    expect(buildRoleLinkShape(name, servicesCut)).toBeUndefined();
  },
);

test.each([
  ['a frontend if the traffic is unknown', undefined, 'n3'],
  ['the node that has traffic with the role', 'n2', 'n2'],
])('a fault on the links to a role hits %s', (_, sender, victim) => {
  const roles = {
    n1: { name: 'catalog' },
    n2: { name: 'shard' },
    n3: { name: 'front', isFrontend: true },
  };
  const lastTrafficNs = ({ from }: { from: string }) => (from === sender ? 5 : undefined);
  const view = { nodes, voters: nodes, leader: undefined, roles, lastTrafficNs };
  const shape = buildRoleLinkShape('from=catalog', servicesCut);
  for (let seed = 0; seed < 10; seed++)
    expect(shape?.resolve(view, makeRandom(seed))?.victims).toEqual([victim]);
});
