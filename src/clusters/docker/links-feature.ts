import type { NodeId } from '../../contracts/names.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { UserError } from '../../lib/user-error.ts';
import { PacketFilter } from '../packets/packet-filter.ts';
import { formatTestRules, lossMatch } from '../packets/rules.ts';
import { PROBE_PORT } from './agent-protocol.ts';
import { CLIENT_PORT, PEER_PORT } from './pod.ts';
import { bundleAgent, PodAgentClient } from './pod-agent.ts';
import type { PodFaultPlugin, ClusterSetupContext } from './pod-feature.ts';
import { PodLinkController } from './pod-links.ts';
import type { PodProcessManager } from './pods.ts';

/** Network faults between pods. Without this feature, nodes connect to each other directly. */
export const NETWORK_FAULTS_FEATURE: PodFaultPlugin = {
  capabilities: ['links', 'loss', 'bandwidth'],
  async open(context) {
    const program = await bundleAgent();
    return {
      async createControls(pods) {
        const agents = await startAgents(context, pods, program);
        const filter = await openPacketFilter(pods);
        return { links: (await PodLinkController.open({ pods, agents, filter })).control };
      },
    };
  },
};

async function startAgents(
  context: ClusterSetupContext,
  pods: PodProcessManager,
  program: string,
): Promise<ReadonlyMap<NodeId, PodAgentClient>> {
  const started = pods.nodes.map(async (node): Promise<[NodeId, PodAgentClient]> => {
    return [node, await PodAgentClient.start(context, pods.getPod(node), program)];
  });
  return new Map(await awaitAllSettled(started));
}

/** @throws UserError (`infrastructure`, GONG-E214) when the kernel cannot filter packets */
function openPacketFilter(pods: PodProcessManager): Promise<PacketFilter> {
  const nodes = pods.nodes.map((node) => {
    const { address, shell } = pods.getPod(node);
    return { node, address, run: (script: string) => shell.run(script) };
  });
  const ports = [PEER_PORT, CLIENT_PORT, PROBE_PORT];
  return PacketFilter.open(
    nodes,
    { by: 'dialer', ports, peerPort: PEER_PORT },
    {
      testRules:
        formatTestRules('nat', [
          'OUTPUT -p tcp --dport 1 -m owner ! --uid-owner 1 -j REDIRECT --to-ports 1',
        ]) +
        formatTestRules('filter', [
          `INPUT -p tcp -m multiport --dports 1,2 ${lossMatch(0.5)} -j DROP`,
        ]),
      unsupported: (why) =>
        new UserError({
          kind: 'infrastructure',
          code: 'GONG-E214',
          what: "the Docker host's kernel does not support packet filtering in containers",
          why,
          fix: 'remove network faults from --nemesis (see gong nemeses), or use --cluster local',
        }),
    },
  );
}
