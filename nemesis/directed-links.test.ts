import { expect, test } from 'vitest';
import { type Link, nodeId } from '../src/contracts/names.ts';
import type { ClusterView } from '../src/contracts/nemesis.ts';
import { SECOND } from '../src/lib/duration.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { assignRoles } from '../src/lib/roles.ts';
import { makeLinksValue } from './fault-value.ts';
import { lookUpShape, nemeses } from './index.ts';

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId);
const ROLES = [{ name: 'catalog', nodes: 1 }, { name: 'shard', nodes: 2 }, { name: 'front' }];
const UNOBSERVED: ClusterView = {
  nodes,
  voters: nodes,
  leader: undefined,
  roles: assignRoles(ROLES, { nodes }) ?? {},
};
/** The fronts n4 and n5 call all other roles, and the shard n2 has called the catalog only once. */
function lastTrafficNs({ from, to }: Link): number | undefined {
  if (from === 'n2' && to === 'n1') return SECOND;
  return from >= 'n4' && to < 'n4' ? 5 * SECOND : undefined;
}
const OBSERVED = { ...UNOBSERVED, lastTrafficNs };

/** Returns the distinct sets of links that 200 seeds choose. */
function listChosenLinks(kind: string, shape: string, view: ClusterView): readonly string[] {
  const chosen = Array.from({ length: 200 }, (_, seed) => {
    const fault = lookUpShape({ kind, shape })?.resolve(view, makeRandom(seed));
    return fault && makeLinksValue(nemeses.get(kind)?.links?.(fault) ?? []).links.join(' ');
  });
  return [...new Set(chosen.filter((one) => one !== undefined))].toSorted();
}

test.each([
  ['link', ['n4->n1', 'n4->n2', 'n4->n3', 'n5->n1', 'n5->n2', 'n5->n3']],
  ['link=*->catalog', ['n4->n1', 'n5->n1']],
  ['link=n5->shard', ['n5->n2', 'n5->n3']],
  ['link=n1->n2', ['n1->n2']],
  ['link=shard->shard', ['n2->n3', 'n3->n2']],
  ['sender', ['n4->n1 n4->n2 n4->n3 n4->n5', 'n5->n1 n5->n2 n5->n3 n5->n4']],
  ['receiver=catalog', ['n2->n1 n3->n1 n4->n1 n5->n1']],
  ['link=n1->n1', []],
  ['sender=n9', []],
])('the shape %s selects one of %j, for every kind that has it', (shape, expected) => {
  for (const kind of ['partition', 'slow', 'reset', 'noise'])
    expect(listChosenLinks(kind, shape, OBSERVED)).toEqual(expected);
});

test('every link can be chosen while the traffic is unknown', () => {
  expect(listChosenLinks('partition', 'link', UNOBSERVED)).toHaveLength(20);
});

test('faults of different kinds with one seed choose the same link', () => {
  for (let seed = 0; seed < 20; seed++) {
    const choose = (kind: string) =>
      lookUpShape({ kind, shape: 'link' })?.resolve(OBSERVED, makeRandom(seed))?.victims;
    expect(choose('reset')).toEqual(choose('partition'));
  }
});

test.each(['link=', 'link=n1', 'link=n1->', 'link=a->b->c', 'sender=', 'sender=a->b'])(
  '%s is not a shape',
  (shape) => expect(lookUpShape({ kind: 'partition', shape })).toBeUndefined(),
);

test('a fault on the links to a role hits a node that exchanges traffic with that role', () => {
  const toCatalog = (node: string): string => `${node}->role=catalog role=catalog->${node}`;
  for (const shape of ['slow:from', 'partition:from', 'reset:response-from']) {
    const [kind = '', name] = shape.split(':');
    const list = (view: ClusterView) => listChosenLinks(kind, `${name}=catalog`, view);
    expect(list(OBSERVED)).toEqual(['n4', 'n5'].map(toCatalog));
    expect(list(UNOBSERVED)).toEqual(['n2', 'n3', 'n4', 'n5'].map(toCatalog));
  }
});
