import type { KeyRemovalServers } from '../../contracts/footprint.ts';
import { UserError } from '../../lib/user-error.ts';
import { buildClusterTopology } from './cluster-topology.ts';
import { Server } from './server.ts';
import { askServer, type ServerReport } from './server-report.ts';
import { slotOf } from './slots.ts';
import { resolveRoles } from './topology.ts';
import { guardWrite } from './write-guard.ts';
import { SEARCHES_FOR_PRIMARY_MAX } from '../../contracts/topology.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';

type ToCommands = (keys: readonly string[]) => readonly (readonly string[])[];

/**
 * Implements `Footprint.removeKeys`. It changes only primaries.
 *
 * @param areIndependent - true if every server has keys of its own, instead of those of a primary
 */
export async function removeKeys(
  servers: KeyRemovalServers,
  keyPrefix: string,
  areIndependent: boolean,
  search = 1,
): Promise<number> {
  const { urls, timeoutNs } = servers;
  await using owned = new AsyncDisposableStack();
  const connections = new Map<string, Server>();
  const connect = (url: string): Server =>
    getOrCreate(connections, url, () => owned.use(new Server(url, timeoutNs)));
  const settled = await Promise.allSettled(urls.map(async (url) => askServer(connect(url), url)));
  const reports = settled.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  const errors = settled.flatMap((one): unknown[] =>
    one.status === 'rejected' ? [one.reason] : [],
  );
  const primaries = reports.some(({ type }) => type === 'cluster')
    ? listShardPrimaries(reports, servers)
    : listPrimaries(reports, servers, errors.length === 0);
  let count = 0;
  for (const [url, toCommands] of primaries) {
    const server = connect(url);
    for await (const keys of server.scan(`${keyPrefix}*`)) {
      if (keys instanceof Error) throw keys;
      if (keys.length === 0) continue;
      for (const reply of await server.requireAll('DEL', toCommands(keys))) count += Number(reply);
    }
  }
  if (primaries.length > 0 && !(areIndependent && errors.length > 0)) return count;
  if (errors.length === 0 && search < SEARCHES_FOR_PRIMARY_MAX)
    return await removeKeys(servers, keyPrefix, areIndependent, search + 1);
  throw (
    errors.find((one) => one instanceof UserError) ??
    errors[0] ??
    new Error('no endpoint is a primary')
  );
}

/** One `DEL` may name only keys of one slot. */
function listShardPrimaries(
  reports: readonly ServerReport[],
  { onDiscovered }: KeyRemovalServers,
): readonly (readonly [string, ToCommands])[] {
  const { summary, layout } = buildClusterTopology(reports);
  if (summary.length > 1) onDiscovered?.(summary);
  const toCommands: ToCommands = (keys) =>
    Array.from(Map.groupBy(keys, slotOf).values(), (ofSlot) => ['DEL', ...ofSlot]);
  return (layout?.members ?? [])
    .filter(({ slots }) => slots.length > 0)
    .map(({ url }) => [url, toCommands]);
}

/** @param isComplete - whether all endpoints have responded, so that a lone one of hidden role is the primary */
function listPrimaries(
  reports: readonly ServerReport[],
  { urls: endpoints, primary }: KeyRemovalServers,
  isComplete: boolean,
): readonly (readonly [string, ToCommands])[] {
  return resolveRoles(reports, { endpoints, primary })
    .filter(({ role }) => role === 'primary' || (role === 'hidden' && isComplete))
    .map(({ url, canGuardWrites, isWritableAsReplica }) => {
      const isGuarded = canGuardWrites && isWritableAsReplica !== false;
      return [url, (keys) => [isGuarded ? guardWrite(['DEL', ...keys]) : ['DEL', ...keys]]];
    });
}
