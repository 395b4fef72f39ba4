import { expect, test } from 'vitest';
import type { LinkTraffic } from '../contracts/cluster.ts';
import { type Link, nodeId } from '../contracts/names.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';
import { recordLinkTraffic } from './link-traffic.ts';

test('every forwarded byte is recorded once, also after a failed sample, and idle links are not', async () => {
  const totals = [10, 10, undefined, 50];
  const [ended, events] = [new AbortController(), [] as ClusterEvent[]];
  let [nowNs, sample] = [0, -1];
  const sleep = async (ns: number): Promise<void> => {
    nowNs += ns;
    if (++sample === totals.length - 1) ended.abort();
  };
  const traffic = async ({ from }: Link): Promise<LinkTraffic> => {
    if (totals[sample] === undefined) throw new Error('the proxy did not respond');
    return { forwardedBytes: from === 'n1' ? totals[sample] : 0 } as LinkTraffic;
  };
  await recordLinkTraffic(
    {
      clock: { now: () => nowNs, sleep },
      nodes: ['n1', 'n2'].map(nodeId),
      links: { traffic },
      record: (event) => void events.push(event),
    },
    ended.signal,
  );
  expect(events).toEqual([
    { type: 'traffic', sinceNs: 0, time: 0.25e9, links: [{ from: 'n1', to: 'n2', bytes: 10 }] },
    { type: 'traffic', sinceNs: 0.5e9, time: 1e9, links: [{ from: 'n1', to: 'n2', bytes: 40 }] },
  ]);
});
