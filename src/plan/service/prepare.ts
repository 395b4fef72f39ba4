import { setTimeout as sleep } from 'node:timers/promises';
import type { StartedServers } from '../../contracts/servers.ts';
import type { Target } from '../../contracts/target.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import type { Server } from './servers.ts';

const START_TIMEOUT_NS = 60 * SECOND;
/** `startNsMax` replaces this time, up to `START_TIMEOUT_NS`. */
const FIRST_INSTANCE_NS = 10 * SECOND;
const PROBE_TIMEOUT_NS = SECOND;
const PROBE_INTERVAL_MS = 50;

/** Implements `UsedServers.prepare` for one server, whose configured target is given. */
export async function prepareServer(
  server: Server,
  target: Target,
  cluster: StartedServers,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const urls = server.nodes.map((node) => cluster.url(node));
  const limitNs = target.startNsMax ?? START_TIMEOUT_NS;
  const endMs = performance.now() + limitNs / MILLISECOND;
  for (;;) {
    const failure = await findWhyNotServing(target, urls);
    if (signal.aborted || !server.nodes.every((node) => cluster.isRunning(node))) return;
    if (failure === undefined) break;
    if (performance.now() > endMs) throw notStartedError(server, limitNs, failure);
    await sleep(PROBE_INTERVAL_MS);
  }
  const access = defined(target.asServer, `${target.name} is no server`);
  await server.init?.({ url: urls[0] ?? '', access, cluster, signal });
}

/** Implements `UsedServers.awaitFirstInstance`. */
export async function awaitFirstInstance(
  service: Target,
  node: NodeId,
  cluster: StartedServers,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const limitNs = Math.min(service.startNsMax ?? FIRST_INSTANCE_NS, START_TIMEOUT_NS);
  const endMs = performance.now() + limitNs / MILLISECOND;
  while (performance.now() < endMs && cluster.isRunning(node) && !signal.aborted) {
    const status = await service.probe(cluster.url(node), PROBE_TIMEOUT_NS);
    if (status !== undefined && !('failure' in status)) return;
    await sleep(PROBE_INTERVAL_MS);
  }
}

export async function findWhyNotServing(
  target: Target,
  urls: readonly string[],
): Promise<string | undefined> {
  const all = await Promise.all(urls.map((url) => target.probe(url, PROBE_TIMEOUT_NS)));
  for (const status of all) {
    if (status === undefined) return 'the probe timed out';
    if ('failure' in status) return status.failure;
  }
  const hasLeader = all.some((one) => one && 'role' in one && one.role === 'leader');
  return target.hasLeader !== true || hasLeader ? undefined : 'no node is the leader';
}

function notStartedError({ role, nodes }: Server, limitNs: number, why: string): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E033',
    what: `the server ${role} did not respond within ${formatDuration(limitNs)}`,
    why,
    fix: `check logs/${nodes[0]}.log, and run again when the machine is less busy`,
  });
}
