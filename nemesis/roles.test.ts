import { expect, test } from 'vitest';
import { nodeId } from '../src/contracts/names.ts';
import type { ClusterView, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { assignRoles } from '../src/lib/roles.ts';
import { partition } from './partition.ts';

const nodes = Array.from({ length: 7 }, (_, i) => nodeId(`n${i + 1}`));

function draws(name: string, more: Partial<ClusterView>): readonly ResolvedFault[] {
  const view = { nodes, voters: nodes, leader: nodes[0], ...more };
  const shape = partition.shapes.find((one) => one.shape === name);
  const random = makeRandom(name);
  return Array.from({ length: 50 }, () =>
    defined(shape?.resolve(view, random), 'the shape resolves to victims'),
  );
}

test('a leader-minority partition leaves a majority of each role connected', () => {
  const roles = assignRoles([{ name: 'server' }, { name: 'sentinel', nodes: 3 }], { nodes });
  for (const { victims } of draws('leader-minority', { roles })) {
    expect(victims.map((node) => roles?.[node]?.name)).toEqual(['server', 'sentinel']);
  }
});

test('if only followers dial, a one-way partition always cuts a link to the leader', () => {
  for (const fault of draws('one-way', { onlyFollowersDial: true })) {
    expect(partition.links?.(fault).map(({ to }) => to)).toContain('n1');
  }
});
