import type { Cluster } from '../src/contracts/cluster.ts';
import type { Evidence } from '../src/contracts/evidence.ts';
import type { Nemesis, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { MORE_REQUESTS, checkVictimsHadLoad } from './evidence.ts';
import {
  isolateEach,
  type FaultValue,
  readInteger,
  readLinks,
  readClusterLinks,
} from './fault-value.ts';
import { nodeShapes } from './node-shapes.ts';

/** Loss above 25 % acts like a partition, because TCP doubles its timeout on every loss. */
const PERCENT = { min: 5, max: 25 };

/** Evidence that the links dropped packets while a victim had an operation in flight. */
const packetsLost: Evidence = {
  name: 'packets-lost',
  service: 'slow',
  missing: (fault) =>
    (fault.links?.lostPackets ?? 0) > 0
      ? checkVictimsHadLoad(fault)
      : `packets to be lost on its links, but none were: ${MORE_REQUESTS}, or a longer --nemesis-interval`,
  seen: ({ links }) => (links === undefined ? [] : [`${links.lostPackets ?? 0} packets lost`]),
};

/**
 * Drops packets on the victims' links. TCP retransmits them, so messages arrive late rather than
 * never, and followers may suspect a healthy leader.
 */
export const loss: Nemesis = {
  kind: 'loss',
  requires: 'loss',
  about: 'drops 5 to 25 % of the packets between nodes',
  band: { label: 'loss', light: '#0369a1', dark: '#7dd3fc' },
  shapes: nodeShapes({
    evidence: [packetsLost],
    deposesLeader: false,
    nodesMin: 2,
    valueOf: (victims, nodes, random) => ({
      groups: isolateEach(nodes, victims),
      percent: random.integer(PERCENT.min, PERCENT.max),
    }),
  }),
  inject,
  async healAll(cluster) {
    await cluster.links?.healAll();
  },
  links({ value }) {
    readPercent(value);
    return readLinks(loss.kind, value);
  },
};

async function inject(cluster: Cluster, { value }: ResolvedFault): Promise<AsyncDisposable> {
  const links = defined(cluster.links, 'the loss fault requires link control');
  const fault = await links.lose?.(
    readClusterLinks(cluster, loss.kind, value),
    readPercent(value) / 100,
  );
  return defined(fault, 'the loss fault requires links that can drop packets');
}

function readPercent(value: FaultValue): number {
  return readInteger(loss.kind, value, { name: 'percent', min: 1, max: 99 });
}
