import { expect, vi } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { Footprint } from '../../contracts/footprint.ts';
import type { LaunchRequest, LaunchSpec, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { TARGETS } from '../index.ts';
import { withKeyPrefix } from '../key-prefix.ts';
import { startCluster, WAIT_FOR_OPTIONS } from '../redis/testing/cluster.ts';
import { Connection as SqlConnection } from '../sql/connection.ts';
import type { QueryResult, SqlDriverAndDialect } from '../sql/wire.ts';

/** The timeout allows for a busy machine. */
const timeoutNs = 60 * SECOND;

export interface Server extends AsyncDisposable {
  readonly url: string;
  readonly target: Target;
  readonly footprint: Footprint;
  /** The parts of the store that `findVolatileData` could not inspect. */
  readonly uninspected: readonly string[];
  readonly invoke: (prefix: string, model: string, invocation: Invocation) => Promise<Completion>;
  findVolatileData(): Promise<string | undefined>;
}

/** Starts one node, and returns its target as a run with `--endpoints` has it. */
export async function startServer(
  name: string,
  adapt: (spec: LaunchSpec, request: LaunchRequest) => LaunchSpec = (spec) => spec,
  settings: Readonly<Record<string, string>> = {},
): Promise<Server> {
  const make = defined(TARGETS.get(name), 'unknown target');
  await using closing = new AsyncDisposableStack();
  const own = make();
  const launch = (request: LaunchRequest): LaunchSpec =>
    adapt(defined(own.launch?.(request), 'the target cannot start'), request);
  const cluster = await startCluster(closing, { ...own, launch }, 1);
  const urls = cluster.nodes.map((node) => cluster.url(node));
  const [url = ''] = urls;
  const expectLeader = async (): Promise<void> =>
    expect(await own.probe(url, timeoutNs)).toMatchObject({ role: 'leader' });
  if (own.hasLeader === true) await vi.waitFor(expectLeader, WAIT_FOR_OPTIONS);
  const owned = closing.move();
  const target = make().withSettings?.(settings, urls) ?? make();
  const footprint = defined(target.footprint, 'every built-in target has a footprint');
  const uninspected: string[] = [];
  const onUninspected = (clause: string): void => void uninspected.push(clause);
  return {
    url,
    target,
    uninspected,
    footprint,
    invoke: async (prefix: string, model: string, invocation: Invocation) => {
      const options = { model, readMode: target.readModes[0] ?? '', inSessions: false };
      await using client = withKeyPrefix(target, prefix).connect(url, options);
      return await client.invoke(invocation, timeoutNs);
    },
    async findVolatileData() {
      const { signal } = new AbortController();
      return (await footprint.findVolatileData({ urls, timeoutNs, signal, onUninspected }))
        ?.finding;
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

export async function execute(
  url: string,
  wire: SqlDriverAndDialect,
  sql: string,
  user = 'gong',
): Promise<QueryResult> {
  const login = { user, database: 'gong', password: '' };
  using connection = new SqlConnection({ url, portDefault: 0, wire, login });
  return await connection.runInSession(timeoutNs, (query) => query(sql));
}
