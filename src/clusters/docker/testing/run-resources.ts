import type { DockerEngineConnection } from '../engine.ts';
import { DOCKER_LABEL_KEYS } from '../labels.ts';

/** Lists the names of a run's containers (including the reaper), networks and volumes. */
export async function listRunResources(
  { docker }: DockerEngineConnection,
  runId: string,
): Promise<readonly string[]> {
  const filters = { label: [`${DOCKER_LABEL_KEYS.run}=${runId}`] };
  const reapers = { label: [`${DOCKER_LABEL_KEYS.reaper}=${runId}`] };
  const containers = [
    ...(await docker.listContainers({ all: true, filters })),
    ...(await docker.listContainers({ all: true, filters: reapers })),
  ];
  const networks = await docker.listNetworks({ filters });
  const { Volumes: volumes } = await docker.listVolumes({ filters });
  return [
    ...containers.flatMap(({ Names }) => Names),
    ...networks.map(({ Name }) => Name),
    ...(volumes ?? []).map(({ Name }) => Name),
  ];
}
