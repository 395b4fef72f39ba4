/** Valkey servers as a user runs them, for tests of `--endpoints`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { claimPorts } from '../../clusters/local/ports.ts';
import { SECOND } from '../../lib/duration.ts';
import { requireProgram } from '../../targets/install/find.ts';
import { Connection } from '../../targets/redis/connection.ts';
import { isErrorReply, type Reply } from '../../targets/redis/reply.ts';
import { SLOT_COUNT } from '../../targets/redis/slots.ts';
import { createTaggedEnv, waitUntil } from '../acceptance/processes.ts';
import type { ServerContext } from './secured-servers.ts';

const WAIT_MS = 60_000;

export interface ValkeyServer {
  readonly url: string;
  readonly port: string;
  readonly busPort: string;
  /** @throws if there is no reply, or if it is an error */
  send(...command: readonly string[]): Promise<Reply>;
  /** Repeats a command until its reply, as JSON, has the text. */
  waitFor(text: string, ...command: readonly string[]): Promise<void>;
}

export interface ValkeyCluster {
  readonly primaries: readonly ValkeyServer[];
  /** In the order of their primaries. */
  readonly replicas: readonly ValkeyServer[];
}

/** Starts a server without persistence. */
export async function startValkey(
  { stack, directory, id }: ServerContext,
  options: readonly string[] = [],
): Promise<ValkeyServer> {
  const [port = '', busPort = ''] = stack.use(await claimPorts(2)).ports.map(String);
  const dir = path.join(directory, `valkey-${port}`);
  await mkdir(dir);
  const { file, env } = requireProgram('valkey');
  const settings = {
    bind: '127.0.0.1',
    port,
    dir,
    save: '',
    'cluster-port': busPort,
    'repl-diskless-sync-delay': '0',
  };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
  const child = spawn(file, [...args, ...options], {
    env: { ...createTaggedEnv(id), ...env },
    stdio: 'ignore',
  });
  const ended = once(child, 'close');
  stack.defer(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  const url = `redis://127.0.0.1:${port}`;
  const send = async (...command: readonly string[]): Promise<Reply> => {
    await using connection = new Connection(url);
    const result = await connection.sendAndReadReply(command, 30 * SECOND);
    if (result.type === 'reply' && !isErrorReply(result.reply)) return result.reply;
    throw new Error(`${url}: ${command.join(' ')}: ${JSON.stringify(result)}`);
  };
  const waitFor = (text: string, ...command: readonly string[]): Promise<void> =>
    waitUntil(`${text} from ${url}`, WAIT_MS, async () =>
      JSON.stringify(await send(...command).catch(() => null)).includes(text),
    );
  await waitFor('PONG', 'PING');
  return { url, port, busPort, send, waitFor };
}

/** Starts a Cluster of three shards, and waits until every server knows the role of every other. */
export async function startValkeyCluster(
  context: ServerContext,
  hasReplicas: boolean,
): Promise<ValkeyCluster> {
  const servers: ValkeyServer[] = [];
  while (servers.length < (hasReplicas ? 6 : 3))
    servers.push(await startValkey(context, ['--cluster-enabled', 'yes']));
  const [primaries, replicas] = [servers.slice(0, 3), servers.slice(3)];
  const boundOf = (i: number): number => Math.floor((i * SLOT_COUNT) / primaries.length);
  for (const [i, server] of primaries.entries()) {
    await server.send('CLUSTER', 'SET-CONFIG-EPOCH', String(i + 1));
    await server.send('CLUSTER', 'ADDSLOTSRANGE', String(boundOf(i)), String(boundOf(i + 1) - 1));
  }
  for (const [i, server] of servers.entries())
    for (const { port, busPort } of servers.slice(0, i))
      await server.send('CLUSTER', 'MEET', '127.0.0.1', port, busPort);
  const ids = await Promise.all(primaries.map((one) => one.send('CLUSTER', 'MYID')));
  const primaryIds = ids.map(String).slice(0, replicas.length);
  for (const [i, id] of primaryIds.entries())
    await replicas[i]?.waitFor('OK', 'CLUSTER', 'REPLICATE', id);
  for (const replica of replicas) await replica.waitFor('link_status:up', 'INFO');
  for (const server of servers) {
    await server.waitFor('cluster_state:ok', 'CLUSTER', 'INFO');
    for (const id of primaryIds) await server.waitFor(`slave ${id}`, 'CLUSTER', 'NODES');
  }
  return { primaries, replicas };
}
