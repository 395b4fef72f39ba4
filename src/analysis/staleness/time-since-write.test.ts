import { expect, test } from 'vitest';
import { columnsOf, MODELS, type Operation } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { wilsonInterval } from '../statistics/proportion.ts';
import { measureStaleness } from './measure.ts';
import { buildStaleCurves } from './rows.ts';
import { runLaggingStore } from './testing/lagging-store.ts';

const MS = 1e6;

function measure(operations: readonly Operation[]) {
  const found = measureStaleness(
    columnsOf(operations),
    defined(MODELS.get('cas-register'), 'model'),
  );
  return { stale: found.stale.length, curves: buildStaleCurves(found) };
}

test('with a lag that is uniform up to L, a read at time t after a write is stale with probability 1 − t/L', () => {
  const lagNs = 10 * MS;
  const { operations } = runLaggingStore({
    seed: 1,
    requestNs: 0.1 * MS,
    writePauseNs: 25 * MS,
    lagNs,
    writers: 1,
    readers: 1,
    durationNs: 2_000 * MS,
  });
  const { stale, curves } = measure(operations);
  const bins = curves[0]?.bins ?? [];
  expect(bins.reduce((sum, bin) => sum + bin.stale, 0)).toBe(stale);
  const dense = bins.filter(({ reads }) => reads >= 400);
  expect(dense.map(({ toNs }) => toNs / MS)).toEqual([0.5, 1, 2, 5, 10, 20, 50]);
  for (const bin of dense) {
    const expected = Math.max(0, 1 - (bin.fromNs + bin.toNs) / 2 / lagNs);
    expect(Math.abs(bin.stale / bin.reads - expected), `${bin.fromNs} ns`).toBeLessThan(0.03);
  }
  expect(bins.filter((bin) => bin.fromNs >= lagNs && bin.stale > 0)).toEqual([]);
});

test('each node has its own curve, and a node without lag has no stale read', () => {
  const options = { seed: 2, requestNs: MS, writers: 2, readers: 2, durationNs: 200 * MS };
  const onNode = (node: string, lagNs: number): readonly Operation[] =>
    runLaggingStore({ ...options, lagNs }).operations.map((one) => ({ ...one, key: node, node }));
  const { stale, curves } = measure([...onNode('n10', 20 * MS), ...onNode('n2', 0)]);
  expect(stale).toBeGreaterThan(0);
  expect(
    curves.map(({ node, bins }) => [node, bins.reduce((sum, bin) => sum + bin.stale, 0)]),
  ).toEqual([
    [null, stale],
    ['n2', 0],
    ['n10', stale],
  ]);
});

test('the interval of a bin is wide for few reads (Wilson)', () => {
  expect(wilsonInterval({ count: 2, of: 2 })).toEqual({ low: expect.closeTo(0.342, 3), high: 1 });
  expect(wilsonInterval({ count: 50, of: 100 }).low).toBeCloseTo(0.404, 3);
});
