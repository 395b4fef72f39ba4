import { expect, test, vi } from 'vitest';
import { type NodeId, nodeId } from '../contracts/names.ts';
import { FakeStore } from '../harness/testing/fake-store.ts';
import { SimulatedClock } from '../harness/testing/simulated-clock.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId) as [NodeId, NodeId, NodeId];

const ORDER: readonly NodeId[] = [n2, n1, n3];

function restartAll(prepare?: (store: FakeStore) => void) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3);
  prepare?.(store);
  const restarts = defined(store.cluster().restarts, 'the nodes support graceful shutdown');
  const fault = restarts.restartInOrder(ORDER, 'stop');
  const done = (): Promise<void> =>
    clock.drive(defined(fault.done, 'a rolling restart finishes on its own'));
  return { clock, store, fault, done };
}

test('a rolling restart stops each node only after all nodes serve again', async () => {
  const { fault, done } = restartAll();
  await done();
  const served = { servesNs: expect.any(Number), endedByItself: true };
  expect(fault.seen).toMatchObject(ORDER.map((node) => ({ node, ...served })));
});

test('a rolling restart does not stop the first node until all nodes serve', async () => {
  const { clock, store, fault, done } = restartAll(({ unresponsive }) => unresponsive.add(n3));
  await clock.drive(clock.sleep(3 * SECOND));
  expect(fault.seen).toEqual([]);
  store.unresponsive.delete(n3);
  await done();
  expect(fault.seen.map(({ node }) => node)).toEqual(ORDER);
});

test('a rolling restart ends when a restarted node does not serve again', async () => {
  const { fault, done } = restartAll((store) => {
    vi.spyOn(store.processes, 'start').mockResolvedValue();
  });
  await done();
  expect(fault.seen).toMatchObject([{ node: n2, servesNs: null }]);
});

test('healing a rolling restart cancels the wait before the first restart', async () => {
  const { clock, fault } = restartAll(({ unresponsive }) => unresponsive.add(n3));
  await clock.drive(Promise.resolve(fault[Symbol.asyncDispose]()));
  expect(clock.now()).toBeLessThan(SECOND);
  expect(fault.seen).toEqual([]);
});
