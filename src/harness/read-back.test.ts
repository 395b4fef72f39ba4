import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import { defined } from '../lib/assert.ts';
import { MILLISECOND } from '../lib/duration.ts';
import { planFault, runOnFakeStore } from './testing/fake-run.ts';

test('the last write before each crash of all nodes is read before the next crash', async () => {
  const plan = Array.from({ length: 12 }, (_, i) =>
    planFault('kill:all', 1 + i / 100, 0.005, { seed: String(i), lane: 0, on: 'write' }),
  );
  const { faults, history } = await runOnFakeStore(plan, (store) => {
    store.latencyNs = 5 * MILLISECOND;
    return {};
  });
  expect(faults.filter(({ outcome }) => outcome === 'injected')).toHaveLength(12);
  const served = history.filter(({ type }) => type === 'ok');
  for (const [i, { startedNs }] of faults.slice(0, -1).entries()) {
    const keys = served
      .filter(({ f, time }) => f === 'write' && time <= startedNs)
      .filter(({ time }) => time > (faults[i - 1]?.startedNs ?? 0))
      .slice(-5)
      .map(({ key }) => key);
    const read = served
      .filter(({ f, time }) => f === 'read' && time > startedNs)
      .filter(({ time }) => time <= (faults[i + 1]?.startedNs ?? NaN))
      .map(({ key }) => key);
    expect(keys).not.toEqual([]);
    expect(read).toEqual(expect.arrayContaining(keys));
  }
});

test('an optional fault of the first round is skipped after its latest time', async () => {
  const late = { lane: 0, isOptional: true, latestNs: 2_000 * MILLISECOND };
  const plan = [
    planFault('pause:one', 1, 0.5, { lane: 0 }),
    planFault('pause:one', 1.1, 1, late),
    planFault('pause:one', 1.2, 1, late),
  ];
  const { faults } = await runOnFakeStore(plan);
  expect(faults.map(({ outcome }) => outcome)).toEqual(['injected', 'injected', 'skipped']);
});

test('a node that gets only reads keeps the transactions without a write', async () => {
  const plan = [planFault('slow:one', 1, 3, { lane: 0, onlyReads: true })];
  const { faults, history } = await runOnFakeStore(plan, () => ({ workload: listAppend }));
  const { victims, startedNs, healedNs } = defined(faults[0], 'a fault');
  const kinds = history
    .filter(({ type, time }) => type === 'invoke' && time > startedNs && time < healedNs)
    .filter(({ node }) => victims.includes(node))
    .flatMap(({ value }) => (value as string[][]).map(([kind]) => kind));
  expect(new Set(kinds)).toEqual(new Set(['r']));
});
