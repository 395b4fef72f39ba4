import { readFileSync, realpathSync } from 'node:fs';
import { hostname } from 'node:os';
import type Dockerode from 'dockerode';

/**
 * The container in which Gong itself runs, such as a dev container or CI agent that mounts the
 * Docker socket. It can join Docker networks, but cannot reach the host's 127.0.0.1.
 */
export interface EnclosingContainer {
  readonly id: string;
  /** The container name without Docker's leading slash. */
  readonly name: string;
  /** The names of the networks that the container is connected to. */
  readonly networks: readonly string[];
  /** Returns the path on the Docker host that is mounted at `path`, if any. */
  mountSource(path: string): string | undefined;
}

/** Returns undefined when this process uses the Docker host's network. */
export async function findEnclosingContainer(
  docker: Dockerode,
): Promise<EnclosingContainer | undefined> {
  const mounts = await inspectContainer(docker, parseContainerId(readOwnMountInfo()) ?? hostname());
  if (mounts === undefined) return undefined;
  // A container may use the network namespace of another container.
  const [, other] = /^container:(.+)$/.exec(mounts.HostConfig.NetworkMode ?? '') ?? [];
  const own = other === undefined ? mounts : await inspectContainer(docker, other);
  if (own === undefined || own.HostConfig.NetworkMode === 'host') return undefined;
  return {
    id: own.Id,
    name: own.Name.replace(/^\//, ''),
    networks: Object.keys(own.NetworkSettings.Networks),
    mountSource: (path) =>
      mounts.Mounts.find(({ Destination }) => [path, realPath(path)].includes(Destination))?.Source,
  };
}

/** Finds the container id in /proc/self/mountinfo, where the source of these files contains it. */
export function parseContainerId(mounts: string): string | undefined {
  return /\/([0-9a-f]{64})\/\S* \/etc\/(?:hostname|hosts|resolv\.conf) /.exec(mounts)?.[1];
}

/** Returns undefined unless `id` identifies a container of this engine. */
async function inspectContainer(
  docker: Dockerode,
  id: string,
): Promise<Dockerode.ContainerInspectInfo | undefined> {
  if (!/^[0-9a-f]{12,64}$/.test(id)) return undefined;
  try {
    const found = await docker.getContainer(id).inspect();
    // The engine also matches container names.
    return found.Id.startsWith(id) ? found : undefined;
  } catch (error) {
    if ((error as { statusCode?: number }).statusCode === 404) return undefined;
    throw error;
  }
}

function readOwnMountInfo(): string {
  try {
    return readFileSync('/proc/self/mountinfo', 'utf8');
  } catch {
    return '';
  }
}

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
