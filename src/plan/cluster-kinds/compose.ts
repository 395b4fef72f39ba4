import { CLIENTS_ROLE } from '../../lib/roles.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type { ComposeStack } from '../../clusters/docker/compose/stack.ts';
import type { ArrangedStack } from '../flags/arrange-services.ts';
import { DOCKER_CLUSTER_KIND, launchContainers } from './docker.ts';
import type { ClusterKind } from './kind.ts';

/** Returns the kind of `--compose`: Docker, with the services of the stack as its nodes. */
export function createComposeKind(stack: ArrangedStack): ClusterKind {
  const services = stack.nodes.map(
    ({ service, clientPort, dataMount }, i) =>
      `n${i + 1} is ${service}:${clientPort}${dataMount === undefined ? '' : ` (data in ${dataMount.target})`}`,
  );
  const placed = [stack.nodes.map(({ service }) => service), ...stack.roles.values()].flat();
  const others = [
    ...Array.from(stack.roles, ([role, names]) => `${names.join(', ')} (role ${role})`),
    ...Object.keys(stack.model.services).filter((name) => !placed.includes(name)),
  ];
  const rest = others.length === 0 ? '' : `; not nodes: ${others.join(', ')}`;
  return {
    ...DOCKER_CLUSTER_KIND,
    flag: '--compose',
    isUserConfigured: true,
    impliedSettings: stack.settings,
    awaitedSettings: stack.awaitedSettings,
    isExclusive: true,
    mayHaveKeys: true,
    nodeCount: stack.nodes.length,
    // A role of this name takes the place of Gong's clients.
    capabilities: DOCKER_CLUSTER_KIND.capabilities.difference(
      new Set(stack.roles.has(CLIENTS_ROLE) ? ['clients'] : []),
    ),
    serviceRoles: [...stack.roles.keys()],
    recordedSettings: { services: stack.nodes.map(({ service }) => service) },
    unsupportedFaults: new Map([
      ...(DOCKER_CLUSTER_KIND.unsupportedFaults ?? []),
      ...listUnsupportedFaults(stack),
    ]),
    unsupportedFaultFix: 'change the stack or its options',
    requireTarget: () => {},
    describe: (nodes) => `${nodes} in a copy of the Compose stack: ${services.join(', ')}${rest}`,
    launch: (context) =>
      launchContainers(context, { ...stack, startNsMax: context.plan.system.target.startNsMax }),
  };
}

function listUnsupportedFaults(stack: ComposeStack): ReadonlyMap<string, string> {
  const reasons = new Map([['membership', 'a Compose file has no spare nodes']]);
  if (stack.peerPort === undefined)
    reasons.set('slow', 'a delay needs the peer port of the nodes, as in --ports 2379,2380');
  const withoutData = stack.nodes.find(({ dataMount }) => dataMount === undefined)?.service;
  if (withoutData === undefined) return reasons;
  const noDisk = `Gong found no data directory of the service ${withoutData}; --data-dir must name one that is neither in memory nor shared with another node`;
  for (const { kind, requires } of nemeses.values())
    if (requires === 'disks' || requires === 'wipe') reasons.set(kind, noDisk);
  return reasons;
}
