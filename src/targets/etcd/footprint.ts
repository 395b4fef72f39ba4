import type { Footprint, LoadCost, Quota, RunningServers } from '../../contracts/footprint.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { plural, shellQuote } from '../../lib/text.ts';
import { BASIC_FOOTPRINT, tryEachServer } from '../footprint.ts';
import { readMetric } from '../http/metrics.ts';
import type { JsonObject } from '../responses.ts';
import type { EtcdCredentials } from './access.ts';
import { asNumber, asObjects, toBase64 } from './gateway.ts';
import { connectAlone } from './grpc.ts';

const QUOTA_METRIC = 'etcd_server_quota_backend_bytes';

/** Every revision stays until a compaction. The size changes when the backend commits, every 100 ms. */
const LOAD_COST: LoadCost = {
  bytesPerWrite: 200,
  // A value of a few KiB may leave half of its pages empty.
  valueFactor: 2,
  keepsOldValues: true,
  // A commit copies the last leaf of the tree, which has up to four values, to contiguous pages.
  workingBytes: (_, valueBytes) => 8 * valueBytes,
  lagNs: 250 * MILLISECOND,
};

/** A deletion writes a revision without a value for each key. */
const TOMBSTONE_BYTES = LOAD_COST.bytesPerWrite;
const LISTED_KEYS_MAX = 10_000;

/** @param getAccess - returns the credentials, which are known once the settings are resolved */
export function makeEtcdFootprint(getAccess: () => EtcdCredentials): Footprint {
  /** The page of metrics is large, and a quota changes only with a restart. */
  const limits = new Map<string, number>();

  async function readQuota(url: string, timeoutNs: number): Promise<Quota | undefined> {
    const access = getAccess();
    await using gateway = connectAlone(url, access);
    const status = await gateway.send('/v3/maintenance/status', {}, timeoutNs);
    if (status.type !== 'answer') return undefined;
    const { dbSize, dbSizeQuota, errors } = status.response;
    // The status has the quota since etcd 3.6.
    const limitBytes =
      asNumber(dbSizeQuota) ||
      (limits.get(url) ?? (await readMetric(url, QUOTA_METRIC, timeoutNs, access.tls)) ?? 0);
    // A negative quota disables the limit.
    if (limitBytes <= 0) return undefined;
    limits.set(url, limitBytes);
    const hasAlarm = Array.isArray(errors) && errors.some((one) => /\bNOSPACE\b/.test(one));
    return {
      name: `the backend quota of ${new URL(url).host}${hasAlarm ? ' (alarm NOSPACE)' : ''}`,
      usedBytes: Math.max(asNumber(dbSize), hasAlarm ? limitBytes : 0),
      limitBytes,
      evicts: false,
      cost: LOAD_COST,
    };
  }

  async function readQuotas({ urls, timeoutNs }: RunningServers): Promise<readonly Quota[]> {
    const quotas = await Promise.all(urls.map((url) => readQuota(url, timeoutNs)));
    return quotas.filter((one) => one !== undefined);
  }

  return {
    ...BASIC_FOOTPRINT,
    readQuotas,
    listRecoveryCommands,
    async removeKeys(servers, keyPrefix) {
      const freeBytes = (await readQuotas(servers)).map((one) => one.limitBytes - one.usedBytes);
      // A store that is already full can lose nothing more, and it recovers only by deletions.
      const leftBytes = Math.min(...freeBytes) > 0 ? Math.min(...freeBytes) : Infinity;
      const keysMax = Math.floor(leftBytes / TOMBSTONE_BYTES);
      const { deleted, left } = await tryEachServer(servers.urls, async (url) => {
        await using gateway = connectAlone(url, getAccess());
        return await deletePrefix(keyPrefix, keysMax, async (path, body) => {
          const result = await gateway.send(path, body, servers.timeoutNs);
          if (result.type === 'answer') return result.response;
          throw new Error(result.error);
        });
      });
      if (left === 0) return deleted;
      throw new Error(
        `${plural(left, 'key')} remain, because their deletion would exceed the backend quota; free the space of the ${deleted} deleted keys first`,
      );
    },
  };
}

async function deletePrefix(
  prefix: string,
  keysMax: number,
  send: (path: string, body: object) => Promise<JsonObject>,
): Promise<{ readonly deleted: number; readonly left: number }> {
  // A prefix ends with '-', and '.' is the next character.
  const range = { key: toBase64(prefix), range_end: toBase64(`${prefix.slice(0, -1)}.`) };
  const remove = async (keys: object): Promise<number> =>
    asNumber((await send('/v3/kv/deleterange', keys))['deleted']);
  const count = asNumber((await send('/v3/kv/range', { ...range, count_only: true }))['count']);
  if (count <= keysMax) return { deleted: count === 0 ? 0 : await remove(range), left: 0 };
  let deleted = 0;
  while (deleted < keysMax) {
    const limit = Math.min(keysMax - deleted, LISTED_KEYS_MAX) + 1;
    const { kvs } = await send('/v3/kv/range', { ...range, limit, keys_only: true });
    const end = asObjects(kvs)[limit - 1]?.['key'];
    if (end === undefined) return { deleted: deleted + (await remove(range)), left: 0 };
    deleted += await remove({ ...range, range_end: end });
  }
  return { deleted, left: count - deleted };
}

/** Source: "Space quota" in etcd's maintenance guide. */
function listRecoveryCommands(urls: readonly string[]): readonly string[] {
  const etcdctl = (listed: readonly string[]): string =>
    `etcdctl --endpoints ${shellQuote(listed.join())}`;
  const [first, all] = [etcdctl(urls.slice(0, 1)), etcdctl(urls)];
  const revision = `${first} endpoint status --write-out fields | sed -n 's/^"Revision" : //p'`;
  return [`${first} compact --physical "$(${revision})"`, `${all} defrag`, `${first} alarm disarm`];
}
