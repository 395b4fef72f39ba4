import { expect, test } from 'vitest';
import { layoutTimeline } from '../browser/timeline-layout.ts';
import { readRunRecord } from '../record.ts';
import { createSampleRunDirectory, type SampleOptions } from '../testing/sample-run.ts';
import { buildPageData } from './page-data.ts';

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
  const [from, to] = layoutTimeline(violation, 10).instants.slice(-2);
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
  const layout = layoutTimeline({ ...violation, faults }, 10);
  const [left = NaN, right = NaN] = layout.instants.slice(-2).map(({ x }) => x);
  expect(
    layout.faults.map(({ x, width }) => [x - left, width].map((px) => px / (right - left))),
  ).toEqual([0.1, 0.6].map((share) => [expect.closeTo(share), expect.closeTo(0.2)]));
});
