import { createHash } from 'node:crypto';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { NodeRole } from '../../lib/roles.ts';
import type { Place } from '../relay/tcp.ts';
import type { RedisTunables } from './settings.ts';

/** What Sentinels call the primary with its replicas. */
export const GROUP = 'gong';

/**
 * Shortens waits that have no setting, in milliseconds. Otherwise a Sentinel does nothing for 30 s after a pause,
 * and an old primary stays one for up to 20 s after it is back: longer than the time between two faults.
 * Pings must come well within `downAfter`, or a new primary counts as dead before its first one.
 */
export const SHORTEN_WAITS: readonly string[] =
  'SENTINEL DEBUG tilt-period 1000 info-period 1000 publish-period 500 ping-period 500'.split(' ');

/** A failover that fails, for example by a split vote, is tried again after twice this time. */
const FAILOVER_TIMEOUT_NS = 2 * SECOND;

export function rolesOf({ sentinels }: RedisTunables): readonly NodeRole[] | undefined {
  if (sentinels === 0) return undefined;
  return [{ name: 'server' }, { name: 'sentinel', nodes: sentinels, servesClients: false }];
}

/** How long Sentinels need to notice a dead primary, and to vote a second time. */
export function electionTimeoutNsMax({ downAfterNs }: RedisTunables): number {
  return downAfterNs + 2 * FAILOVER_TIMEOUT_NS;
}

/** The addresses that a Sentinel starts with. */
export interface Watched {
  readonly own: Place;
  readonly primary: Place;
  readonly replicas: readonly Place[];
  readonly otherSentinels: readonly Place[];
}

/** A Sentinel's first configuration. It names all nodes, so that no fault comes before they are discovered. */
export function sentinelConfig(
  { own, primary, replicas, otherSentinels }: Watched,
  { sentinels, downAfterNs }: RedisTunables,
): readonly string[] {
  return [
    `myid ${idOf(own)}`,
    `announce-ip ${own.host}`,
    `announce-port ${own.port}`,
    `monitor ${GROUP} ${wordsOf(primary)} ${Math.floor(sentinels / 2) + 1}`,
    `down-after-milliseconds ${GROUP} ${Math.round(downAfterNs / MILLISECOND)}`,
    `failover-timeout ${GROUP} ${FAILOVER_TIMEOUT_NS / MILLISECOND}`,
    ...replicas.map((one) => `known-replica ${GROUP} ${wordsOf(one)}`),
    ...otherSentinels.map((one) => `known-sentinel ${GROUP} ${wordsOf(one)} ${idOf(one)}`),
  ].map((line) => `sentinel ${line}`);
}

/** An address as a configuration file has it. */
export function wordsOf({ host, port }: Place): string {
  return `${host} ${port}`;
}

/** Any 40 hexadecimal digits that differ between Sentinels. */
function idOf(place: Place): string {
  return createHash('sha256').update(wordsOf(place)).digest('hex').slice(0, 40);
}
