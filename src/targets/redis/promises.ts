import type { AnomalyKind, Weakness } from '../../contracts/anomaly.ts';
import type { ConsistencyPromise, PromiseContext } from '../../contracts/target.ts';
import { modelHasReads } from '../../raft/client/calls.ts';
import { SUPPORTED_MODELS } from './commands.ts';
import {
  evictsKeys,
  findEffectiveFsync,
  findSyncDelayNs,
  type RedisVariant,
  makeRedisSettingsParser,
} from './settings.ts';
import { limitLossTo } from '../unsynced-weakness.ts';

/** Sources: the pages on replication, persistence, Sentinel and Cluster in Redis's documentation. */
export function promisedConsistency(
  flavor: RedisVariant,
  context: PromiseContext,
): ConsistencyPromise {
  const { readMode, settings, serverSettings, model = 'register' } = context;
  const { sentinels, wait } = makeRedisSettingsParser(flavor).parse(settings);
  // A write may be read before it is lost. An element whose removal is lost is delivered again.
  const loss: readonly AnomalyKind[] = [
    'lost-write',
    modelHasReads(model) ? 'dirty-read' : 'duplicate',
  ];
  const afterRestart = 'a primary that restarts may lose writes';
  const weaknesses = restartWeaknesses(flavor, context, loss, afterRestart);
  const hasSentinels = sentinels > 0 || serverSettings?.[`${flavor}.hasSentinels`] === 'true';
  if (hasSentinels || context.hasReplicatedShards === true) {
    const note =
      wait === 0
        ? 'a deposed primary may still serve clients, and a failover loses its unreplicated writes'
        : 'a deposed primary may still serve clients, and WAIT only makes lost writes less likely';
    weaknesses.push({ allows: [...loss, 'stale-read'], needs: 'leader-change', note });
  }
  const common = { models: SUPPORTED_MODELS, ...(weaknesses.length > 0 && { weaknesses }) };
  if (readMode === 'any' && modelHasReads(model)) {
    const note = 'a replica serves reads from the data that it has received so far';
    return { ...common, consistency: 'weaker', allows: ['stale-read'], note };
  }
  if (weaknesses.length === 0) return { ...common, consistency: 'linearizable' };
  // Only the weaknesses allow anomalies.
  const note = weaknesses.map((weakness) => weakness.note).join(', and ');
  return { ...common, consistency: 'weaker', allows: [], note };
}

/**
 * Returns the weaknesses of servers that acknowledge writes before syncing them, or evict keys. External
 * servers are assumed to have no append-only file (Redis's default) unless they report one.
 *
 * @param consequence - a clause that describes the effect of a restart
 */
export function restartWeaknesses(
  flavor: RedisVariant,
  { settings, serverSettings, controlsNodes = false }: PromiseContext,
  allows: readonly AnomalyKind[],
  consequence: string,
): Weakness[] {
  // A setting that the servers have reported replaces the one in `settings`.
  if (serverSettings === undefined || (controlsNodes && `${flavor}.fsync` in serverSettings)) {
    const fsync = findEffectiveFsync(flavor, settings);
    // A clean shutdown syncs the append-only file, but `never` runs without that file.
    const faults = [fsync === 'never' ? 'may-restart-node' : 'may-crash-node'];
    // Servers with their own configuration report only whether they sync every write.
    const isBounded = serverSettings === undefined && allows.includes('lost-write');
    const window = isBounded && limitLossTo(findSyncDelayNs(flavor, settings));
    return [
      ...(fsync === 'always' ? [] : [{ allows, note: consequence, faults, ...window }]),
      ...(evictsKeys(flavor, settings)
        ? [{ allows, note: 'a full server evicts keys', needs: 'eviction' as const }]
        : []),
    ];
  }
  if (serverSettings[`${flavor}.fsync`] === 'always') return [];
  // External servers may also restart without an injected fault.
  const note = `${consequence} unless all servers have appendonly yes and appendfsync always`;
  return [{ allows, needs: 'restart', note }];
}
