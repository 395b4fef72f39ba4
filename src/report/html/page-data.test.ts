import { expect, test } from 'vitest';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { findKeyRange, fitTimeline, layoutTimeline } from '../browser/timeline-layout.ts';
import { readRunRecord } from '../record.ts';
import { createSampleRunDirectory, type SampleOptions } from '../testing/sample-run.ts';
import { buildPageData } from './page-data.ts';
import { toKeySubject } from './timeline-subjects.ts';

async function buildPage(options: SampleOptions) {
  using run = await createSampleRunDirectory(options);
  return (await buildPageData(await readRunRecord(run.paths.root), {})).data;
}

test.each([
  [0, 'good', 'LINEARIZABLE'],
  [3, 'bad', 'THRESHOLD BROKEN'],
  [5, 'doubt', 'PROVED NOTHING'],
  [6, 'bad', 'NODE CRASHED'],
] as const)('a valid history with exit %i has a %s headline: %s', async (exit, tone, headline) => {
  expect(await buildPage({ outcome: { exit } })).toMatchObject({ tone, headline });
});

test('a threshold is a line in the chart of its quantity', async () => {
  const texts = [
    'p99(read) < 5ms',
    'rate > 5/s',
    'staleness(max) < 5ms',
    'rate(read) > 5/s',
    'unavailable < 5s',
  ];
  const result = { value: 1, shown: '1', limit: 5, unit: 'ns', kept: true };
  const { charts } = await buildPage({ thresholds: texts.map((text) => ({ ...result, text })) });
  expect(charts?.thresholds.map(({ chart, text }) => [chart, text])).toEqual([
    ['latency', texts[0]],
    ['throughput', texts[1]],
    ['staleness', texts[2]],
  ]);
});

test('faults between two events of a timeline are drawn at their own times', async () => {
  const [violation] = (await buildPage({ isStale: true })).violations;
  if (violation === undefined) throw new Error('the page has no timeline');
  const scale = { step: 10, detail: 'key' } as const;
  const [from, to] = layoutTimeline(violation, scale).instants.slice(-2);
  if (from === undefined || to === undefined) throw new Error('the timeline has no events');
  const timeAt = (share: number): number => from.timeNs + share * (to.timeNs - from.timeNs);
  const faults = [0.1, 0.6].map((share) => ({
    name: 'partition',
    shortName: 'fault',
    victims: [],
    begin: 0,
    end: 0,
    beginNs: timeAt(share),
    endNs: timeAt(share + 0.2),
  }));
  const layout = layoutTimeline({ ...violation, faults }, scale);
  const [left = NaN, right = NaN] = layout.instants.slice(-2).map(({ x }) => x);
  expect(
    layout.faults.map(({ x, width }) => [x - left, width].map((px) => px / (right - left))),
  ).toEqual([0.1, 0.6].map((share) => [expect.closeTo(share), expect.closeTo(0.2)]));
});

test('a violation that a diagnosis shows has one timeline, whose states follow the order', async () => {
  const { violations } = await buildPage({ isStale: true });
  expect(violations).toHaveLength(1);
  const { operations = [], states = [] } = violations[0] ?? {};
  expect(
    operations.map(({ text, place, step }) => [text, place, states[step?.before ?? -1]?.text]),
  ).toEqual([
    ['write 1', 1, expect.stringContaining('absent')],
    ['write 2', 2, '1'],
    ['read → 1', undefined, '2'],
    ['write 3', undefined, undefined],
  ]);
});

test('the points of the order ascend within their bars, and a phone shows all key operations', async () => {
  using run = await openRecordedRun('stale-leader-read');
  const { violations } = (await buildPageData(run, {})).data;
  const points = violations.flatMap((violation) => {
    const { order } = layoutTimeline(violation, fitTimeline(violation, 1_200));
    expect(order.map(({ x }) => x)).toEqual(order.map(({ x }) => x).toSorted((a, b) => a - b));
    return order.filter(({ bar }) => bar.operation.outcome === 'ok');
  });
  expect(points.length).toBeGreaterThan(10);
  expect(points.filter(({ bar, x }) => x < bar.x || x > bar.x + bar.width)).toEqual([]);
  const [first] = violations;
  if (first === undefined) throw new Error('the page has no timeline');
  const [from, to] = findKeyRange(layoutTimeline(first, fitTimeline(first, 340)));
  expect(to - from).toBeLessThanOrEqual(340);
});

test('an operation that ends the order keeps its place if the order needs its effect', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const [failure] = (await readRunRecord(run.paths.root)).verdict?.failures ?? [];
  const last = failure?.trace?.order.at(-1);
  if (failure?.trace === undefined || last === undefined) throw new Error('the key has no states');
  const next = [{ operation: last.operation, rejection: 'wrong result', after: null }];
  const { named } = toKeySubject({ ...failure, trace: { ...failure.trace, next } });
  expect(named.get(last.operation.id)).toMatchObject({
    place: 2,
    step: { before: 1, after: 2, rejection: 'wrong result', endsOrder: true },
  });
});
