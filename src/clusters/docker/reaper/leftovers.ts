import type { Engine } from '../engine.ts';
import { isOwnerAlive, LABEL } from '../labels.ts';
import { removeRun } from '../removal.ts';

type Labels = Readonly<Record<string, string>>;

/** Returns the labels of every container, network and volume that matches a label filter. */
async function labelsWith({ docker }: Engine, label: string): Promise<readonly Labels[]> {
  const filters = { label: [label] };
  const containers = await docker.listContainers({ all: true, filters });
  const networks = await docker.listNetworks({ filters });
  const { Volumes: volumes } = await docker.listVolumes({ filters });
  return [...containers, ...networks, ...(volumes ?? [])].map((one) => one.Labels ?? {});
}

/** Returns whether any Docker resource of the run still exists. */
export async function isAnythingLeft(engine: Engine, runId: string): Promise<boolean> {
  return (await labelsWith(engine, `${LABEL.run}=${runId}`)).length > 0;
}

/** Removes the resources of runs whose process and reaper both died, and returns their run ids. */
export async function removeLeftovers(engine: Engine): Promise<readonly string[]> {
  // A run on another machine counts as alive while any of its containers is running.
  const containers = await engine.docker.listContainers({ filters: { label: [LABEL.ours] } });
  const running = new Set(
    containers.map(({ Labels: labels }) => labels[LABEL.run] ?? labels[LABEL.reaper]),
  );
  const dead = new Set<string>();
  for (const labels of await labelsWith(engine, `${LABEL.ours}=1`)) {
    const run = labels[LABEL.run];
    if (run !== undefined && !(isOwnerAlive(labels) ?? running.has(run))) dead.add(run);
  }
  await Promise.all([...dead].map((run) => removeRun(engine, run)));
  return [...dead];
}
