import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import type { FoundProgram } from '../../programs/find.ts';
import { addressAt, addressesOf, type RelayPlan } from '../relay/announced.ts';
import type { KeptProgram } from '../relay/run-to-end.ts';
import type { Place } from '../relay/tcp.ts';
import { SESSION_SECONDS_MIN } from './locks.ts';
import { parseTunables } from './settings.ts';

/** What `keeper.ts` is told. */
export interface KeptConsul extends KeptProgram {
  readonly relay: RelayPlan;
}

export interface ConsulNodeParts {
  readonly program: FoundProgram;
  /** The command for `keeper.ts`. */
  readonly keeper: readonly [command: string, program: string];
}

/**
 * The command of one node.
 *
 * Consul dials from the address that it listens on, so a relay can tell its links apart: see `addressesOf`.
 *
 * Links carry consensus and forwarded requests. Gossip is not cut: it says who is there, and carries no data.
 *
 * @throws UserError those of the settings
 */
export function consulNode(
  request: LaunchRequest,
  { program, keeper }: ConsulNodeParts,
): LaunchSpec {
  const { peerPort, peers } = request;
  const { file: command, env } = program;
  const addresses = addressesOf(request);
  if (addresses === undefined) {
    // Nothing lies between the nodes, and each has a port of its own.
    const own = { host: addressAt(peerPort, 1), port: peerPort };
    const others = peers.map(({ port }) => gossipAt({ host: addressAt(port, 1), port }));
    return { command, args: argsOf(request, { listens: own.host, announced: own, others }), env };
  }
  const { announcedBy, sourceOf, planFor } = addresses;
  const announced = announcedBy(request.node);
  const listens = sourceOf(request.node);
  const others = peers.map(({ id }) => gossipAt(announcedBy(id)));
  const kept: KeptConsul = {
    command,
    args: argsOf(request, { listens, announced, others }),
    env,
    relay: planFor({ host: listens, port: announced.port }),
  };
  return { command: keeper[0], args: [keeper[1], JSON.stringify(kept)], env: {} };
}

/** In a container a node has an address of its own, and the cluster cuts its packets. */
export function consulInContainer(request: LaunchRequest): LaunchSpec {
  const { host, peerPort: port, peers } = request;
  const addresses = { listens: host, announced: { host, port }, others: peers.map(gossipAt) };
  return { command: 'consul', args: argsOf(request, addresses), env: {} };
}

function gossipAt({ host, port }: Place): string {
  return `${host}:${port + 1}`;
}

interface Addresses {
  readonly listens: string;
  readonly announced: Place;
  /** Where the others gossip. */
  readonly others: readonly string[];
}

function argsOf(
  { node, dataDir, host, clientPort, initial, settings }: LaunchRequest,
  { listens, announced, others }: Addresses,
): readonly string[] {
  const { raftMultiplier } = parseTunables(settings);
  const { port } = announced;
  return [
    'agent',
    '-server',
    '-datacenter=gong',
    `-node=${node}`,
    `-data-dir=${dataDir}`,
    `-bootstrap-expect=${initial.length}`,
    `-client=${host}`,
    `-http-port=${clientPort}`,
    `-bind=${listens}`,
    `-server-port=${port}`,
    `-advertise=${announced.host}`,
    `-serf-lan-bind=${announced.host}`,
    `-serf-lan-port=${port + 1}`,
    '-serf-wan-port=-1',
    '-dns-port=-1',
    '-grpc-port=-1',
    '-retry-interval=1s',
    ...others.map((other) => `-retry-join=${other}`),
    `-hcl=performance { raft_multiplier = ${raftMultiplier} }`,
    // A server that was killed comes back, and is a member all the time.
    '-hcl=autopilot { cleanup_dead_servers = false }',
    // Locks expire within a short run.
    `-hcl=session_ttl_min = "${SESSION_SECONDS_MIN.launched}s"`,
    // It asks nobody outside of this machine for news.
    '-hcl=disable_update_check = true',
  ];
}
