import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { kill } from '../../../nemesis/kill.ts';
import { pause } from '../../../nemesis/pause.ts';
import { nodeId } from '../../contracts/names.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { areInConflict, SharedProcessControl } from './overlap.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { defined } from '../../lib/assert.ts';

test('a node is down or paused exactly while a fault holds it, in any order of heals', async () => {
  const node = nodeId('n1');
  const steps = fc.array(fc.oneof(fc.constantFrom(kill, pause), fc.nat()), { maxLength: 12 });
  await fc.assert(
    fc.asyncProperty(steps, async (actions) => {
      const clock = new SimulatedClock();
      const store = new FakeStore(clock, 3);
      const shared = new SharedProcessControl(store.cluster());
      const fault = { victims: [node], leader: undefined, value: { nodes: [node] } };
      const active: { kind: string; injected: AsyncDisposable }[] = [];
      for (const [i, action] of actions.entries()) {
        if (typeof action === 'number') {
          const [healed] = active.splice(action % active.length, 1);
          await healed?.injected[Symbol.asyncDispose]();
        } else {
          const injected = await action.inject(shared.clusterFor(i), fault, 'one', clock);
          active.push({ kind: action.kind, injected });
        }
        const isKilled = active.some(({ kind }) => kind === 'kill');
        expect(store.downNodes).toEqual(isKilled ? [node] : []);
        expect(store.activeImpairmentCount).toBe(!isKilled && active.length > 0 ? 1 : 0);
      }
    }),
  );
});

test.each([
  ['links', 'processes', false],
  ['processes', 'processes', false],
  ['membership', 'processes', false],
  ['links', 'restarts', false],
  ['processes', 'restarts', true],
  ['damage', 'disks', true],
  ['membership', 'leadership', true],
  ['hooks', 'hooks', true],
  ['links', 'wipe', true],
] as const)('faults that use %s and %s conflict: %s', (first, second, expected) => {
  const findFault = (capability: string) => {
    const nemesis = defined(
      nemeses.values().find(({ requires }) => requires === capability),
      capability,
    );
    return { nemesis, effects: nemesis.effects };
  };
  const [one, other] = [findFault(first), findFault(second)];
  expect([areInConflict(one, other), areInConflict(other, one)]).toEqual([expected, expected]);
});
