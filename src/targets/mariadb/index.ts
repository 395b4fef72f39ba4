import type { Target } from '../../contracts/target.ts';
import type { Tunables } from '../sql/settings.ts';
import { type Documented, sqlTarget } from '../sql/target.ts';
import { type Query, spelled } from '../sql/wire.ts';
import { mariadbNode } from './launch.ts';
import { MYSQL_WIRE } from './wire.ts';

const UNKNOWN_VARIABLE = '1193';

/** MariaDB: one server, or a Galera cluster in which every node takes writes. */
export function makeMariadbTarget(): Target {
  return sqlTarget({
    name: 'mariadb',
    wire: MYSQL_WIRE,
    portDefault: 3306,
    levels: ['read-uncommitted', 'read-committed', 'repeatable-read', 'serializable'],
    choices: { snapshotIsolation: ['false', 'true'] },
    readModes: ['sync-wait', 'local'],
    documented: (tunables, { nodes, readMode }) =>
      nodes === 1 ? alone(tunables) : withGalera(tunables, readMode),
    async prepare(query, tunables, readMode) {
      await prepareSession(query, tunables);
      if (tunables['snapshotIsolation'] === 'true')
        await query('SET SESSION innodb_snapshot_isolation = ON');
      else await setIfKnown(query, 'innodb_snapshot_isolation = OFF');
      // 7: reads, updates, deletes and inserts first wait for what the cluster has committed.
      const wait = readMode === 'local' ? 0 : 7;
      await setIfKnown(query, `wsrep_sync_wait = ${wait}, wsrep_retry_autocommit = 0`);
    },
    launch: mariadbNode,
    remarks: (tunables, { nodes, isLaunched }) =>
      nodes === 1 ? [] : remarksOnGalera(tunables, isLaunched),
    fatalPatterns: [
      /InnoDB: Assertion failure/,
      /Assertion `.*' failed/,
      /WSREP: Inconsistency detected/,
    ],
  });
}

/** TiDB. Its repeatable read is snapshot isolation, and it has no serializable. */
export function makeTidbTarget(): Target {
  return sqlTarget({
    name: 'tidb',
    wire: MYSQL_WIRE,
    portDefault: 4000,
    levels: ['read-committed', 'repeatable-read'],
    choices: { txnMode: ['optimistic', 'pessimistic'] },
    // In a pessimistic transaction a write sees the latest row and not the snapshot, as in InnoDB.
    documented: ({ isolation, txnMode }) => ({
      isolation:
        isolation === 'repeatable-read' && txnMode === 'optimistic'
          ? 'snapshot-isolation'
          : 'read-committed',
    }),
    async prepare(query, tunables) {
      await prepareSession(query, tunables);
      // Read committed takes effect only in pessimistic transactions.
      const mode = tunables.isolation === 'read-committed' ? 'pessimistic' : tunables['txnMode'];
      await query(`SET SESSION tidb_txn_mode = '${mode}', tidb_retry_limit = 0`);
    },
  });
}

function alone({ isolation, snapshotIsolation }: Tunables): Documented {
  if (isolation === 'read-uncommitted')
    return { isolation, weakness: 'reads see writes that are not committed' };
  if (isolation !== 'repeatable-read') return { isolation };
  // Without innodb_snapshot_isolation a write sees the latest row and not the snapshot, so updates get lost.
  return { isolation: snapshotIsolation === 'true' ? 'snapshot-isolation' : 'read-committed' };
}

/** Galera's manual, "Isolation Levels": no weaker than on one server, but serializable holds only within a node. */
function withGalera(tunables: Tunables, readMode: string): Documented {
  const { isolation, weakness } = alone(tunables);
  return {
    isolation: isolation === 'serializable' ? 'read-committed' : isolation,
    weakness: readMode === 'local' ? 'a node answers from what it has applied' : weakness,
  };
}

function remarksOnGalera({ isolation }: Tunables, isLaunched: boolean): readonly string[] {
  const weak =
    'Galera keeps serializable only within a node, so transactions are judged as read-committed. A stronger ' +
    'test is --isolation repeatable-read --set mariadb.snapshotIsolation=true';
  const open =
    "Galera runs as root, and its ports on loopback ask this machine's other users for no password";
  return [
    ...(isolation === 'serializable' ? [weak] : []),
    ...(isLaunched && process.getuid?.() === 0 ? [open] : []),
  ];
}

async function prepareSession(query: Query, { isolation }: Tunables): Promise<void> {
  await query('SET SESSION autocommit = 1');
  await query(`SET SESSION TRANSACTION ISOLATION LEVEL ${spelled(isolation)}`);
}

/** Older servers, and those built without Galera, lack some variables. */
async function setIfKnown(query: Query, assignments: string): Promise<void> {
  try {
    await query(`SET SESSION ${assignments}`);
  } catch (error) {
    if (MYSQL_WIRE.errorOf(error)?.code !== UNKNOWN_VARIABLE) throw error;
  }
}
