import { randomInt } from 'node:crypto';
import type Dockerode from 'dockerode';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import type { DockerEngineConnection } from './engine.ts';
import {
  subnetAddressAt,
  formatSubnet,
  listFreeSubnets,
  parseSubnet,
  readHostRoutes,
} from './subnets.ts';

export interface PodNetwork {
  readonly name: string;
  /** The subnet in CIDR notation. */
  readonly subnet: string;
  readonly broadcastAddress: string;
  /** The addresses in the subnet that belong to the host, and to the container in which Gong may run. */
  readonly foreignAddresses: readonly string[];
  /** Returns the IP address of the pod with this zero-based index. */
  addressOf(pod: number): string;
  /** Connects an existing container to the network until the result is disposed. */
  connectContainer(containerId: string): Promise<AsyncDisposable>;
}

const GONG_CONTAINER_HOST_NUMBER = 2;
/** Lower addresses are for the gateway and Gong's own container. Pod nN gets host number 10 + N. */
const FIRST_POD_HOST_NUMBER = 11;
/** The engine may reject subnets that look free from here, but not this many by chance. */
const SUBNET_ATTEMPTS_MAX = 16;

/**
 * Creates a network whose subnet overlaps no other Docker network and no host route.
 *
 * @throws UserError (`infrastructure`, GONG-E211)
 */
export async function createNetwork(
  { docker }: DockerEngineConnection,
  { name, labels }: { readonly name: string; readonly labels: Record<string, string> },
): Promise<PodNetwork> {
  const taken = [...(await readHostRoutes()), ...(await listDockerSubnets(docker))];
  let lastError: unknown = new Error('all subnets of 198.18.0.0/15 are in use');
  for (const subnet of listFreeSubnets(taken, randomInt(2 ** 16)).slice(0, SUBNET_ATTEMPTS_MAX)) {
    try {
      const network = await docker.createNetwork({
        Name: name,
        CheckDuplicate: true,
        Driver: 'bridge',
        EnableIPv6: false,
        IPAM: { Config: [{ Subnet: formatSubnet(subnet), Gateway: subnetAddressAt(subnet, 1) }] },
        Labels: labels,
      });
      return {
        name,
        subnet: formatSubnet(subnet),
        broadcastAddress: subnetAddressAt(subnet, 2 ** (32 - subnet.prefix) - 1),
        foreignAddresses: [1, GONG_CONTAINER_HOST_NUMBER].map((i) => subnetAddressAt(subnet, i)),
        addressOf: (pod) => subnetAddressAt(subnet, FIRST_POD_HOST_NUMBER + pod),
        connectContainer: async (Container) => {
          const IPAMConfig = { IPv4Address: subnetAddressAt(subnet, GONG_CONTAINER_HOST_NUMBER) };
          await network.connect({ Container, EndpointConfig: { IPAMConfig } });
          return { [Symbol.asyncDispose]: () => network.disconnect({ Container, Force: true }) };
        },
      };
    } catch (error) {
      lastError = error;
      if (!isSubnetConflict(error)) break;
    }
  }
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E211',
    what: 'Docker could not create a network for the cluster',
    why: errorMessage(lastError),
    fix: 'remove unused networks (`docker network ls`, `docker network prune`) and run again',
    cause: lastError,
  });
}

async function listDockerSubnets(docker: Dockerode) {
  const networks = await docker.listNetworks();
  return networks.flatMap(({ IPAM }) =>
    (IPAM?.Config ?? []).flatMap(({ Subnet }) => parseSubnet(Subnet ?? '') ?? []),
  );
}

/** Returns whether the engine rejected a subnet because it is already in use. */
function isSubnetConflict(error: unknown): boolean {
  return error instanceof Error && /overlap|conflicts with/i.test(error.message);
}
