import { MODELS } from '../../../../checker/index.ts';
import {
  findAuditStartNs,
  findFinalReadsNs,
  readClusterEvents,
} from '../../anomalies/cluster-events.ts';
import { ClusterTimeline } from '../../anomalies/diagnosis/cluster-timeline.ts';
import { readHistory } from '../../histories/read.ts';
import type { Manifest } from '../../../results/manifest.ts';
import type { RunPaths } from '../../../results/paths.ts';
import type { StalenessReport } from '../report.ts';
import {
  findRegisterModel,
  reportStaleness,
  type StalenessReportOptions,
} from './report-staleness.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import type { ReplicationRole } from '../visibility-summary.ts';

/** Measuring loads the whole history into memory, so a larger one is measured only on request. */
export const MEASURED_HISTORY_BYTES_MAX: number = 64 * 1024 ** 2;

/** Whether a run's objects are registers, so that the staleness of its reads can be measured. */
export function isStalenessMeasurable({ model }: Pick<Manifest, 'model'>): boolean {
  const known = MODELS.get(model);
  return known !== undefined && findRegisterModel(known) !== undefined;
}

/**
 * Measures the staleness of a run's reads, deterministically. Undefined if its objects are not
 * registers.
 *
 * @throws UserError if the history cannot be read
 */
export async function measureRunStaleness(
  paths: Pick<RunPaths, 'history' | 'cluster'>,
  manifest: Manifest,
): Promise<StalenessReport | undefined> {
  const known = MODELS.get(manifest.model);
  const model = known === undefined ? undefined : findRegisterModel(known);
  if (model === undefined) return undefined;
  const run = await readRunContext(paths.cluster, manifest);
  return reportStaleness(await readHistory(paths.history), model, run);
}

/** Reads what a run knows about its reads. The roles of the nodes are those of the diagnoses. */
export async function readRunContext(
  clusterLog: string | undefined,
  manifest: Manifest | undefined,
): Promise<StalenessReportOptions> {
  const readMode = manifest?.config['readMode'];
  const events = clusterLog === undefined ? [] : await readClusterEvents(clusterLog);
  return {
    readMode: typeof readMode === 'string' ? readMode : null,
    nodes: new ClusterTimeline(events, manifest?.documented?.leaderServesReads),
    finalReadsNs: findFinalReadsNs(events),
    auditStartNs: findAuditStartNs(events),
    catchUp: events.find((event) => event.type === 'catch-up'),
    roles: findReplicationRoles(events, manifest?.config['replicasBehind']),
    // A run of an earlier release does not say which of its nodes had to serve reads.
    readsNeedLeader: manifest !== undefined && manifest.readsNeedLeader !== false,
  };
}

const REPLICATION_ROLES: Readonly<Record<string, ReplicationRole>> = {
  leader: 'primary',
  follower: 'replica',
};

/** Returns the roles of the nodes that have reported only one role during the load. */
function findReplicationRoles(
  events: readonly ClusterEvent[],
  replicasBehind: unknown,
): ReadonlyMap<string, ReplicationRole> {
  const start = events.findIndex((event) => event.type === 'stage' && event.stage === 'run');
  const statuses = events.slice(start).filter((event) => event.type === 'status');
  const roles = new Map<string, ReplicationRole>();
  for (const [node, own] of Map.groupBy(statuses, (one) => one.node)) {
    const role = REPLICATION_ROLES[own[0]?.role ?? ''];
    if (role !== undefined && own.every((one) => one.role === own[0]?.role)) roles.set(node, role);
  }
  const proxies = typeof replicasBehind === 'string' ? replicasBehind.split(',') : [];
  for (const node of proxies) roles.set(node.trim(), 'proxy');
  return roles;
}
