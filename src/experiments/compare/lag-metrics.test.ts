import { expect, test } from 'vitest';
import { measureSteps } from '../../analysis/staleness/testing/measure-steps.ts';
import { parseLagMetric } from './lag-metrics.ts';
import type { RunMetricInputs } from './metrics.ts';

test('a variant has no time to visibility if one of its nodes has none', () => {
  const { visibility } = measureSteps('w1 r1');
  const unread = visibility.map((one) => ({ ...one, writes: 0, maxNs: null }));
  const maxOf = (nodes: typeof visibility) =>
    parseLagMetric('visibility(max)')?.of({ lag: { visibility: nodes } } as RunMetricInputs);
  expect([maxOf(visibility), maxOf([...visibility, ...unread])]).toEqual([0, null]);
});
