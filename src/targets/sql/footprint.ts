import type { Footprint, VolatileData } from '../../contracts/footprint.ts';
import { BASIC_FOOTPRINT, extendFullStorePattern, tryEachServer } from '../footprint.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { withServerSession } from './server-settings.ts';
import { KV_TABLE_NAME, type QueryFunction } from './wire.ts';
import type { ReplicatedTopology } from './topology.ts';
import { SEARCHES_FOR_PRIMARY_MAX } from '../../contracts/topology.ts';

/** One server in a search for volatile data. */
export interface InspectedServer {
  readonly host: string;
  /** Runs a statement in its own session, by default in the database of the run. */
  readonly queryValue: (
    sql: string,
    options?: { readonly parameters?: readonly string[]; readonly database?: string },
  ) => Promise<string | undefined>;
  /** Returns whether an error of `queryValue` means that the user lacks a permission. */
  readonly isDenied: (error: unknown) => boolean;
  readonly onUninspected: (clause: string) => void;
}

/** The parts of a footprint in which SQL systems differ. */
export interface SqlFootprintTraits {
  readonly findVolatileData?: (server: InspectedServer) => Promise<VolatileData | undefined>;
  readonly losesDataInFailover?: boolean;
}

/** Distributed databases limit the size of a transaction. */
const DELETED_ROWS_MAX = 2000;

/** PostgreSQL's `disk_full`, and MySQL's "disk full" and "table is full". */
const FULL_STORE_PATTERN = extendFullStorePattern(/^(53100|1021|1114) /);

export function makeSqlFootprint(
  system: { readonly name: string; readonly footprint?: SqlFootprintTraits },
  databases: readonly string[],
  optionsOf: (url: string) => ConnectionOptions,
  topology: ReplicatedTopology | undefined,
): Footprint {
  const { findVolatileData, losesDataInFailover = false } = system.footprint ?? {};
  return {
    ...BASIC_FOOTPRINT,
    describe: (keyPrefix) =>
      `the table ${KV_TABLE_NAME} in the database ${databases.join(' or ')}, with keys that start with ${keyPrefix}`,
    losesDataInFailover,
    async findVolatileData({ urls, timeoutNs, signal, onUninspected }) {
      for (const url of urls) {
        const options = optionsOf(url);
        const found = await findVolatileData?.({
          host: new URL(url).host,
          onUninspected,
          async queryValue(sql, { parameters, ...other } = {}) {
            signal.throwIfAborted();
            const session = { ...options, login: { ...options.login, ...other }, timeoutNs };
            const work = (query: QueryFunction) => query(sql, parameters);
            return (await withServerSession(system.name, session, work)).value;
          },
          isDenied: (error) => error instanceof Error && Reflect.get(error, 'code') === 'GONG-E467',
        });
        if (found !== undefined) return found;
      }
      return undefined;
    },
    fullStorePattern: FULL_STORE_PATTERN,
    async removeKeys({ urls, primary, timeoutNs }, keyPrefix) {
      const servers = await topology?.adoptReachable({ endpoints: urls, primary, timeoutNs });
      const inOrder = servers?.toSorted(
        (a, b) => Number(a.role === 'replica') - Number(b.role === 'replica'),
      );
      return tryEachServer(inOrder?.map(({ url }) => url) ?? urls, async (url) => {
        const options = optionsOf(url);
        using connection = new Connection(options);
        const deleteBatch = async (query: QueryFunction): Promise<number | undefined> => {
          if ((await topology?.isReplica(url, query)) === true) return undefined;
          const pattern = `${keyPrefix}%`;
          return (await options.wire.deleteMatching(query, pattern, DELETED_ROWS_MAX)).matched;
        };
        for (let count = 0, searches = 0; searches < SEARCHES_FOR_PRIMARY_MAX;) {
          const deleted = await connection.runInSession(timeoutNs, deleteBatch).catch((error) => {
            if (options.wire.classifyError(error)?.kind === 'no-table') return 0;
            throw error;
          });
          if (deleted === 0) return count;
          count += deleted ?? 0;
          if (deleted !== undefined) continue;
          connection[Symbol.dispose]();
          searches++;
        }
        throw new Error('the server is a replica or read-only');
      });
    },
  };
}
