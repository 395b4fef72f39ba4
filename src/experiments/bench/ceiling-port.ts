import { describePortOwner } from '../../clusters/local/port-owner.ts';
import { bindError, type ClaimedPorts, claimPorts, portCount } from '../../clusters/local/ports.ts';
import { UserError } from '../../lib/user-error.ts';

/**
 * The port of the bare server under `--base-port`. The nodes of a benchmark connect to each other
 * directly, so the first port for link proxies is free. A single node has no such port, and the bare
 * server takes the port after those of the cluster.
 */
export function ceilingPort(basePort: number, nodes: number): number {
  return basePort + 1 + (nodes === 1 ? portCount(nodes) : 2 * nodes);
}

/** @throws UserError (`infrastructure`, GONG-E541) if the port that `--base-port` implies is in use */
export async function claimCeilingPort(
  basePort: number | undefined,
  nodes: number,
): Promise<ClaimedPorts> {
  if (basePort === undefined) return claimPorts(1);
  const port = ceilingPort(basePort, nodes);
  const cause = await bindError(port);
  if (cause === undefined) return { ports: [port], [Symbol.asyncDispose]: async () => {} };
  const owner = await describePortOwner(port);
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E541',
    what: `port ${port} for the bare HTTP server is in use`,
    why: owner === undefined ? cause.message : `port ${port} is used by ${owner}`,
    fix: 'stop that process, or pass another --base-port, or pass --no-ceiling',
    cause,
  });
}
