import {
  type Answer,
  decodeValue,
  type Invocation,
  type NodeStatus,
  type TargetDefinition,
} from 'gong/target';
import { openRpc } from './rpc.ts';

/** The first node creates the cluster, and the others join it. */
const START_SCRIPT = `
if [ -e gong.db ]; then :
elif [ "$OWN" = "$FIRST" ]; then ovsdb-tool --election-timer=500 create-cluster gong.db "$SCHEMA" "$OWN"
else ovsdb-tool join-cluster gong.db gong "$OWN" "$FIRST"
fi
exec ovsdb-server -vsyslog:off --unixctl="$PWD/control" --remote="$LISTEN" gong.db`;

type Results = readonly ({ error?: string; rows?: { value: string }[] } | null)[];

/** A clustered OVSDB. Its members advertise one address each, so partitions need `--cluster netns`. */
export const target: TargetDefinition = {
  name: 'ovsdb',
  nodes: 3,
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'linearizable' }),
  hasLeader: true,
  electionTimeoutNsMax: () => 1.5e9,
  survives: ['partition', 'kill', 'pause', 'disk'],

  launch: ({ host, clientPort, peerPort, dataDir, nodes: [first] }) => ({
    command: 'sh',
    args: ['-c', START_SCRIPT],
    cwd: dataDir,
    env: {
      OWN: `tcp:${host}:${peerPort}`,
      FIRST: `tcp:${first?.host}:${first?.peerPort}`,
      LISTEN: `ptcp:${clientPort}:${host}`,
      SCHEMA: `${import.meta.dirname}/schema.json`,
    },
  }),

  // Only the control socket in the data directory reports the term.
  async probe(url, timeoutNs, _role, nodes) {
    using rpc = await openRpc({
      path: `${nodes?.find((one) => one.url === url)?.dataDir}/control`,
    });
    const text = await rpc.call<string>('cluster/status', ['gong'], timeoutNs);
    const field = (name: string) => new RegExp(`^${name}: (.*)`, 'm').exec(text)?.[1];
    if (field('Status')?.startsWith('joining') !== false) return undefined;
    return { role: field('Role') as NodeStatus['role'], term: Number(field('Term')) };
  },

  async connect(url) {
    const { hostname, port } = new URL(url);
    const rpc = await openRpc({ host: hostname, port: Number(port) });
    return {
      async invoke(invocation, deadlineNs): Promise<Answer> {
        const params = ['gong', ...toOperations(invocation)];
        const results = await rpc.call<Results>('transact', params, deadlineNs);
        const error = results.find((one) => one?.error !== undefined)?.error;
        if (error !== undefined) return { type: 'info', error };
        if (invocation.f === 'write') return { type: 'ok' };
        return { type: 'ok', value: decodeValue(results[0]?.rows?.[0]?.value ?? 'null') };
      },
      close: () => rpc[Symbol.dispose](),
    };
  },
};

function toOperations({ f, key = '', value }: Invocation): readonly object[] {
  if (f === 'write') return replaceRow(key, JSON.stringify(value));
  // A server answers a read-only transaction from its own copy, so a read also changes a row.
  const select = { op: 'select', table: 'kv', where: [['key', '==', key]], columns: ['value'] };
  return [select, ...replaceRow('barrier', '')];
}

function replaceRow(key: string, value: string): readonly object[] {
  return [
    { op: 'delete', table: 'kv', where: [['key', '==', key]] },
    { op: 'insert', table: 'kv', row: { key, value } },
  ];
}
