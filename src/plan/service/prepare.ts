import { setTimeout as sleep } from 'node:timers/promises';
import type { StartedServers } from '../../contracts/servers.ts';
import type { ProbeFailure, Target } from '../../contracts/target.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { targetFileError } from '../../targets/file/user-code.ts';
import type { Server } from './servers.ts';

const START_TIMEOUT_NS = 60 * SECOND;
/** `startNsMax` replaces this time, up to `START_TIMEOUT_NS`. */
const FIRST_INSTANCE_NS = 10 * SECOND;
/** An error in the code of a target file may also be its reaction to a server that is still starting. */
const MISTAKE_MS = 5_000;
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
  const byOwnName = new Map(urls.map((url, i) => [nodeId(`n${i + 1}`), url]));
  let isFormed = false;
  let mistakeSinceMs = Infinity;
  for (;;) {
    const unformed: ProbeFailure | undefined = isFormed
      ? undefined
      : await target.bootstrap?.(byOwnName, limitNs, signal);
    isFormed = unformed === undefined;
    const failure = unformed ?? (await findWhyNotServing(target, urls));
    if (signal.aborted || !server.nodes.every((node) => cluster.isRunning(node))) return;
    if (failure === undefined) break;
    const nowMs = performance.now();
    mistakeSinceMs = failure.isMistake === true ? Math.min(mistakeSinceMs, nowMs) : Infinity;
    if (server.code !== undefined && nowMs - mistakeSinceMs > MISTAKE_MS)
      throw targetFileError(server.code, failure.failure);
    if (nowMs > endMs) throw notStartedError(server, limitNs, failure.failure);
    await sleep(PROBE_INTERVAL_MS);
  }
  const access = defined(target.asServer, `${target.name} is no server`);
  await server.init?.({ url: urls[0] ?? '', access, cluster, signal });
}

/** Waits until the instance serves or exits. The wait is bounded, because the instance may need its peers. */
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
): Promise<ProbeFailure | undefined> {
  const all = await Promise.all(urls.map((url) => target.probe(url, PROBE_TIMEOUT_NS)));
  for (const status of all) {
    if (status === undefined) return { failure: 'the probe timed out' };
    if ('failure' in status) return status;
  }
  const hasLeader = all.some((one) => one && 'role' in one && one.role === 'leader');
  return target.hasLeader !== true || hasLeader ? undefined : { failure: 'no node is the leader' };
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
