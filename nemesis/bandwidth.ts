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

const KIB = 1024;
/** This bandwidth is enough for heartbeats but not for the log entries of busy clients. */
const KIB_PER_SECOND = { min: 8, max: 64 };
/** The range that a schedule file may specify. */
const BYTES_PER_SECOND = { min: KIB, max: 1024 ** 3 };

/** Evidence that the links throttled traffic while a victim had an operation in flight. */
const trafficThrottled: Evidence = {
  name: 'bandwidth-spent',
  service: 'slow',
  missing: (fault) =>
    (fault.links?.throttledBytes ?? 0) > 0
      ? checkVictimsHadLoad(fault)
      : `traffic on its links to be throttled, but it stayed below the limit: ${MORE_REQUESTS}`,
  seen: ({ links }) =>
    links === undefined ? [] : [`${links.throttledBytes ?? 0} bytes throttled`],
};

/** Limits the bandwidth of the victims' links, so that heartbeats queue behind log entries. */
export const bandwidth: Nemesis = {
  kind: 'bandwidth',
  requires: 'bandwidth',
  about: 'limits the links of nodes to 8 to 64 KiB/s',
  band: { label: 'bandwidth', light: '#4338ca', dark: '#a5b4fc' },
  shapes: nodeShapes({
    evidence: [trafficThrottled],
    deposesLeader: false,
    nodesMin: 2,
    valueOf: (victims, nodes, random) => ({
      groups: isolateEach(nodes, victims),
      bytesPerSecond: random.integer(KIB_PER_SECOND.min, KIB_PER_SECOND.max) * KIB,
    }),
  }),
  inject,
  async healAll(cluster) {
    await cluster.links?.healAll();
  },
  links({ value }) {
    readBytesPerSecond(value);
    return readLinks(bandwidth.kind, value);
  },
};

async function inject(cluster: Cluster, { value }: ResolvedFault): Promise<AsyncDisposable> {
  const links = defined(cluster.links, 'the bandwidth fault requires link control');
  const named = readClusterLinks(cluster, bandwidth.kind, value);
  const fault = await links.throttle?.(named, readBytesPerSecond(value));
  return defined(fault, 'the bandwidth fault requires links that support throttling');
}

function readBytesPerSecond(value: FaultValue): number {
  return readInteger(bandwidth.kind, value, { name: 'bytesPerSecond', ...BYTES_PER_SECOND });
}
