import type { LinkDelay } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../src/lib/duration.ts';
import { mayGoUnnoticedByClients } from './evidence.ts';
import { type FaultParameters, readInteger, withFields } from './fault-value.ts';
import { makeLinkDegradingNemesis } from './link-nemesis.ts';

/** A delayed round trip stays below a one-second election timeout, so it deposes no leader. */
const LINK_DELAY_RANGE_MS = { min: 50, max: 200 };
/** The maximum that a schedule file may specify. */
const LINK_DELAY_NS_MAX = 60 * SECOND;

/** Evidence that the links delayed traffic and that an operation on a serving victim was slowed. */
const trafficDelayed: EvidenceRequirement = {
  name: 'slowed',
  service: 'slow',
  describeMissing(fault) {
    const { links, victimOperations } = fault;
    if ((links?.delayedBytes ?? 0) === 0) {
      return (
        'expected traffic to be delayed on the links, but there was none: the nodes bypass their ' +
        'links or send nothing to each other: see their logs'
      );
    }
    const { ok, fail, info, slowed: slowedCount = 0 } = victimOperations;
    // A follower that refuses every request does so without its links.
    const refusesAll = fail > 0 && ok + info === 0;
    if (slowedCount > 0 || refusesAll || mayGoUnnoticedByClients(fault)) return undefined;
    const found = ok + fail + info === 0 ? 'none was sent' : `all ${ok + fail + info} took less`;
    return (
      `expected an operation on the victims to take at least the delay, but ${found}: use more ` +
      'clients (--concurrency) than nodes and a longer --nemesis-interval'
    );
  },
  describeObserved: ({ links }) =>
    links === undefined
      ? []
      : [`${links.links} links slow, ${links.delayedBytes ?? 0} bytes delayed`],
  delayNs: (value) => readLinkDelay(value).delayNs,
};

export const roleTrafficDelayed: EvidenceRequirement = {
  ...trafficDelayed,
  name: 'role-slowed',
  describeMissing: ({ links, victims }) =>
    (links?.delayedBytes ?? 0) > 0
      ? undefined
      : `expected traffic to be delayed on the links, but there was none: ${victims.join(', ')} may use these links rarely: use a longer --fault-duration, or name another role or link`,
};

/**
 * Delays traffic on the victims' links in both directions. The jitter is at most half the delay, so
 * a round trip takes at least the delay, which identifies the affected operations.
 */
export const slow: Nemesis = makeLinkDegradingNemesis({
  kind: 'slow',
  requires: 'links',
  effects: ['adds-latency'],
  about: 'delays traffic between nodes by 50 to 200 ms, with jitter',
  band: { label: 'slow', light: '#1d4ed8', dark: '#60a5fa' },
  evidence: trafficDelayed,
  roleEvidence: roleTrafficDelayed,
  draw(random) {
    const delayMs = random.integer(LINK_DELAY_RANGE_MS.min, LINK_DELAY_RANGE_MS.max);
    const jitterMs = random.integer(Math.floor(delayMs / 10), Math.floor(delayMs / 2));
    return { delayNs: delayMs * MILLISECOND, jitterNs: jitterMs * MILLISECOND };
  },
  withDelay: (fault, delayNs) => withFields(fault, { delayNs, jitterNs: Math.floor(delayNs / 2) }),
  read: readLinkDelay,
  apply: (control, links, delay) => control.delayTraffic(links, delay),
});

function readLinkDelay(value: FaultParameters): LinkDelay {
  const max = LINK_DELAY_NS_MAX;
  const delayNs = readInteger(slow.kind, value, { name: 'delayNs', min: 1, max });
  const half = Math.floor(delayNs / 2);
  return {
    delayNs,
    jitterNs: readInteger(slow.kind, value, { name: 'jitterNs', min: 0, max: half }),
  };
}
