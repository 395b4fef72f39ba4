import type { NodeId } from '../../contracts/names.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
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
        const iptables = await detectIptablesVariant(pods);
        return { links: (await PodLinkController.open({ pods, agents, iptables })).control };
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

/** Trial rules that use every iptables feature that pods need from the kernel. */
const IPTABLES_TEST_RULES = [
  '*nat',
  '-A OUTPUT -p tcp --dport 1 -m owner ! --uid-owner 1 -j REDIRECT --to-ports 1',
  '-D OUTPUT -p tcp --dport 1 -m owner ! --uid-owner 1 -j REDIRECT --to-ports 1',
  'COMMIT',
  '*filter',
  '-A INPUT -p tcp -m multiport --dports 1,2 -m statistic --mode random --probability 0.5 -j DROP',
  '-D INPUT -p tcp -m multiport --dports 1,2 -m statistic --mode random --probability 0.5 -j DROP',
  'COMMIT',
  '',
].join('\n');

/**
 * Returns the iptables variant (nft or legacy) that the Docker host's kernel supports.
 *
 * @throws UserError (`infrastructure`, GONG-E214) when the kernel supports neither
 */
async function detectIptablesVariant(pods: PodProcessManager): Promise<string> {
  const [node] = pods.nodes;
  if (node === undefined) throw new Error('the cluster has no nodes');
  const { shell } = pods.getPod(node);
  const failures: string[] = [];
  for (const program of ['xtables-nft-multi', 'xtables-legacy-multi']) {
    try {
      await shell.run(
        `${program} iptables-restore --noflush <<'RULES'\n${IPTABLES_TEST_RULES}RULES`,
      );
      return program;
    } catch (error) {
      failures.push(`${program}: ${errorMessage(error)}`);
    }
  }
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E214',
    what: "the Docker host's kernel does not support packet filtering in containers",
    why: failures.join('; '),
    fix: 'remove network faults from --nemesis (see gong nemeses), or use --cluster local',
  });
}
