import type Dockerode from 'dockerode';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import type { Engine } from './engine.ts';
import { HolderShell, OPEN_STDIN } from './holder-shell.ts';
import { onLoopback, publishedPort } from './loopback.ts';
import { NodeContainer, type NodeExit } from './node-container.ts';
import type { Pod } from './pods.ts';

/** All pods use the same ports, because each pod has its own IP address. */
export const CLIENT_PORT = 7_100;
export const PEER_PORT = 7_200;
/** The mount point of a node's data volume. */
export const DATA_DIR = '/data';

/** The capabilities that root needs to run a server as another user and manage it. */
const SWITCHING_USER = ['SETUID', 'SETGID', 'CHOWN', 'FOWNER', 'DAC_OVERRIDE', 'KILL'];

export interface PodParts {
  readonly engine: Engine;
  readonly node: NodeId;
  /** The name of the pause container. The node's container is named `<name>-node`. */
  readonly name: string;
  readonly labels: Record<string, string>;
  readonly network: string;
  readonly address: string;
  /** The port on the Docker host's 127.0.0.1 that forwards to the node's client port, if any. */
  readonly hostPort: number | undefined;
  readonly images: { readonly tools: string; readonly node: string };
  readonly volume: string;
  /** Directories that both containers mount. */
  readonly shared: readonly string[];
  readonly spec: LaunchSpec;
  /** See `ContainerLaunch.switchesUser`. */
  readonly switchesUser: boolean;
  readonly logFile: string;
  readonly adapt: (
    options: Dockerode.ContainerCreateOptions,
  ) => Promise<Dockerode.ContainerCreateOptions>;
  readonly onExit: (exit: NodeExit) => void;
}

/** Creates both containers of a pod without starting the node. `removeRun` removes them. */
export async function createPod(parts: PodParts): Promise<Pod> {
  const { docker } = parts.engine;
  const holder = await docker.createContainer(holderOptions(parts));
  const shell = await HolderShell.attach(docker, holder);
  await holder.start();
  if (parts.hostPort !== undefined) await publishedPort(holder, `${CLIENT_PORT}/tcp`);
  const container = await docker.createContainer(await parts.adapt(nodeOptions(parts, holder.id)));
  const { node, address, logFile, onExit } = parts;
  const process = new NodeContainer({ node, docker, container, logFile, onExit });
  return { node, address, holderId: holder.id, shell, container, process };
}

function holderOptions(parts: PodParts): Dockerode.ContainerCreateOptions {
  const port = `${CLIENT_PORT}/tcp`;
  return {
    name: parts.name,
    Hostname: parts.node,
    Image: parts.images.tools,
    Entrypoint: [],
    Cmd: ['/bin/sh'],
    Labels: parts.labels,
    ...OPEN_STDIN,
    ExposedPorts: { [port]: {} },
    HostConfig: {
      NetworkMode: parts.network,
      Mounts: sharedMounts(parts),
      PortBindings: parts.hostPort === undefined ? {} : { [port]: onLoopback(parts.hostPort) },
      CapDrop: ['ALL'],
      // These apply only to the pod's network namespace. iptables-legacy needs a raw socket.
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      SecurityOpt: ['no-new-privileges'],
    },
    NetworkingConfig: {
      EndpointsConfig: { [parts.network]: { IPAMConfig: { IPv4Address: parts.address } } },
    },
  };
}

function nodeOptions(parts: PodParts, holderId: string): Dockerode.ContainerCreateOptions {
  const { command, args, env } = parts.spec;
  return {
    name: `${parts.name}-node`,
    Image: parts.images.node,
    Entrypoint: [],
    Cmd: [command, ...args],
    Env: Object.entries(env).map(([name, value]) => `${name}=${value}`),
    Labels: parts.labels,
    ...OPEN_STDIN,
    HostConfig: {
      NetworkMode: `container:${holderId}`,
      Mounts: [mountOf(parts, parts.volume, DATA_DIR), ...sharedMounts(parts)],
      CapDrop: ['ALL'],
      ...(parts.switchesUser ? { CapAdd: SWITCHING_USER } : {}),
      SecurityOpt: ['no-new-privileges'],
      // The output is saved in the run directory, so Docker need not store it.
      LogConfig: { Type: 'none', Config: {} },
    },
  };
}

function sharedMounts(parts: PodParts): Dockerode.MountSettings[] {
  return parts.shared.map((directory) =>
    mountOf(parts, `${parts.name}${directory.replaceAll('/', '-')}`, directory),
  );
}

function mountOf({ labels }: PodParts, volume: string, at: string): Dockerode.MountSettings {
  return {
    Type: 'volume',
    Source: volume,
    Target: at,
    VolumeOptions: { Labels: labels, NoCopy: true, DriverConfig: { Name: '', Options: {} } },
  };
}
