import { expect, test } from 'vitest';
import { LinkTrafficBuilder } from './link-traffic.ts';

test.each([8, 8192])(
  'a run of %i s shows its rates in a bounded number of intervals',
  (seconds) => {
    const builder = new LinkTrafficBuilder();
    expect(builder.toSeries()).toBeUndefined();
    const links = [{ from: 'n1', to: 'n2', bytes: 800 }];
    for (let i = seconds / 2; i < seconds; i++)
      builder.add({ type: 'traffic', sinceNs: i * 1e9, time: (i + 1) * 1e9, links });
    const length = (seconds * 1e9) / (builder.toSeries()?.widthNs ?? NaN);
    expect(length).toBeLessThanOrEqual(600);
    const bytesPerSecond = Array.from({ length }, (_, i) => (i < length / 2 ? 0 : 800));
    expect(builder.toSeries()?.links).toEqual([{ name: 'n1→n2', bytesPerSecond }]);
  },
);
