import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { kill } from '../../../nemesis/kill.ts';
import { pause } from '../../../nemesis/pause.ts';
import { nodeId } from '../../contracts/names.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { findConflict, SharedProcessControl } from './overlap.ts';
import { lookUpShape, nemeses } from '../../../nemesis/index.ts';
import { type FaultEffect, listEffects } from '../../contracts/fault-effects.ts';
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

/** `operation:EFFECT` stands for a custom fault. */
function toFault(name: string) {
  const [kind = '', shape = ''] = name.split(':');
  if (kind === 'operation') {
    const effects = listEffects({ effects: shape === '' ? [] : [shape as FaultEffect] });
    return { nemesis: defined(nemeses.get('exec'), 'exec'), effects };
  }
  const nemesis = defined(nemeses.get(kind), kind);
  return { nemesis, effects: listEffects(nemesis, lookUpShape({ kind, shape })) };
}

test.each([
  ['partition', 'kill', undefined],
  ['kill', 'pause', undefined],
  ['membership', 'kill', undefined],
  ['partition', 'rolling', undefined],
  ['kill', 'rolling', 'stops-nodes'],
  ['damage', 'power', 'stops-nodes'],
  ['membership', 'transfer', 'same-control'],
  ['operation', 'operation', 'same-control'],
  ['operation', 'crash-point', undefined],
  ['operation', 'power', undefined],
  ['operation:changes-members', 'rolling', undefined],
  ['operation:changes-members', 'membership', 'same-control'],
  ['operation:may-crash-node', 'disk', 'stops-nodes'],
  ['operation:may-pause-node', 'rolling', 'stops-nodes'],
  ['exec', 'power', 'stops-nodes'],
  ['partition', 'wipe:one', 'needs-health'],
  ['partition', 'wipe:during-faults', undefined],
  ['kill', 'wipe:during-faults', undefined],
  ['operation', 'wipe:during-faults', undefined],
  ['power', 'wipe:during-faults', 'stops-nodes'],
  ['membership', 'wipe:during-faults', 'erases-state'],
  ['wipe:during-faults', 'wipe:during-faults', 'erases-state'],
] as const)('the conflict of %s and %s is %s', (first, second, expected) => {
  const [one, other] = [toFault(first), toFault(second)];
  expect([findConflict(one, other), findConflict(other, one)]).toEqual([expected, expected]);
});
