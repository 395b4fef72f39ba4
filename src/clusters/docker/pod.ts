import type Dockerode from 'dockerode';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import type { DockerEngineConnection } from './engine.ts';
import { ContainerShell, OPEN_STDIN_OPTIONS } from './container-shell.ts';
import { loopbackBinding, publishedPort } from './loopback.ts';
import { NodeContainer, type NodeExit } from './node-container.ts';
import type { Pod } from './pods.ts';

/** All pods use the same ports, because each pod has its own IP address. */
export const CLIENT_PORT = 7_100;
export const PEER_PORT = 7_200;
/** The mount point of a node's data volume. */
export const DATA_DIR = '/data';

/** The capabilities that root needs to run a server as another user and manage it. */
const SWITCH_USER_CAPABILITIES = ['SETUID', 'SETGID', 'CHOWN', 'FOWNER', 'DAC_OVERRIDE', 'KILL'];

export interface PodOptions {
  readonly engine: DockerEngineConnection;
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
  /** Variables in addition to those of `spec`, as `NAME=VALUE`. */
  readonly env: readonly string[];
  readonly onExit: (exit: NodeExit) => void;
}

/** Creates both containers of a pod without starting the node. `removeRunResources` removes them. */
export async function createPod(setup: PodOptions): Promise<Pod> {
  const { docker } = setup.engine;
  const pauseContainer = await docker.createContainer(pauseContainerOptions(setup));
  const shell = await ContainerShell.attach(docker, pauseContainer);
  await pauseContainer.start();
  if (setup.hostPort !== undefined) await publishedPort(pauseContainer, `${CLIENT_PORT}/tcp`);
  const container = await docker.createContainer(nodeContainerOptions(setup, pauseContainer.id));
  const { node, address, logFile, onExit } = setup;
  const process = new NodeContainer({ node, docker, container, logFile, onExit });
  return { node, address, pauseContainerId: pauseContainer.id, shell, container, process };
}

function pauseContainerOptions(setup: PodOptions): Dockerode.ContainerCreateOptions {
  const port = `${CLIENT_PORT}/tcp`;
  return {
    name: setup.name,
    Hostname: setup.node,
    Image: setup.images.tools,
    Entrypoint: [],
    Cmd: ['/bin/sh'],
    Labels: setup.labels,
    ...OPEN_STDIN_OPTIONS,
    ExposedPorts: { [port]: {} },
    HostConfig: {
      NetworkMode: setup.network,
      Mounts: buildSharedMounts(setup),
      PortBindings: setup.hostPort === undefined ? {} : { [port]: loopbackBinding(setup.hostPort) },
      CapDrop: ['ALL'],
      // These apply only to the pod's network namespace. iptables-legacy needs a raw socket.
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      SecurityOpt: ['no-new-privileges'],
    },
    NetworkingConfig: {
      EndpointsConfig: { [setup.network]: { IPAMConfig: { IPv4Address: setup.address } } },
    },
  };
}

function nodeContainerOptions(
  setup: PodOptions,
  pauseContainerId: string,
): Dockerode.ContainerCreateOptions {
  const { command, args, env } = setup.spec;
  return {
    name: `${setup.name}-node`,
    Image: setup.images.node,
    Entrypoint: [],
    Cmd: [command, ...args],
    Env: [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...setup.env],
    Labels: setup.labels,
    ...OPEN_STDIN_OPTIONS,
    HostConfig: {
      NetworkMode: `container:${pauseContainerId}`,
      Mounts: [volumeMount(setup, setup.volume, DATA_DIR), ...buildSharedMounts(setup)],
      CapDrop: ['ALL'],
      ...(setup.switchesUser ? { CapAdd: SWITCH_USER_CAPABILITIES } : {}),
      SecurityOpt: ['no-new-privileges'],
      // The output is saved in the run directory, so Docker need not store it.
      LogConfig: { Type: 'none', Config: {} },
    },
  };
}

function buildSharedMounts(setup: PodOptions): Dockerode.MountSettings[] {
  return setup.shared.map((directory) =>
    volumeMount(setup, `${setup.name}${directory.replaceAll('/', '-')}`, directory),
  );
}

function volumeMount({ labels }: PodOptions, volume: string, at: string): Dockerode.MountSettings {
  return {
    Type: 'volume',
    Source: volume,
    Target: at,
    VolumeOptions: { Labels: labels, NoCopy: true, DriverConfig: { Name: '', Options: {} } },
  };
}
