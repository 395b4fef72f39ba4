import type Dockerode from 'dockerode';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import type { Engine } from './engine.ts';
import { HolderShell } from './holder-shell.ts';
import { onLoopback, publishedPort } from './loopback.ts';
import { NodeContainer, type NodeExit } from './node-container.ts';
import type { Pod } from './pods.ts';

/** Inside of every pod: each has an address of its own. */
export const CLIENT_PORT = 7_100;
export const PEER_PORT = 7_200;
/** Where a node's volume is mounted. */
export const DATA_DIR = '/data';

/** What root needs to start a server as another user, to manage its files and to signal it. */
const SWITCHING_USER = ['SETUID', 'SETGID', 'CHOWN', 'FOWNER', 'DAC_OVERRIDE', 'KILL'];

export interface PodParts {
  readonly engine: Engine;
  readonly node: NodeId;
  /** Of the holder; the node's own container is called `<name>-node`. */
  readonly name: string;
  readonly labels: Record<string, string>;
  readonly network: string;
  readonly address: string;
  /** Of the machine that runs the engine, on 127.0.0.1: leads to the node's clients' port, if any does. */
  readonly hostPort: number | undefined;
  readonly images: { readonly tools: string; readonly node: string };
  readonly volume: string;
  /** Directories that both containers have. */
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

/** Makes both containers of a pod; the node does not run yet. Whoever removes the run's containers removes them. */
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
      // Of its own network namespace. iptables-legacy opens a raw socket to talk to the kernel.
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
      // Its output goes to the run directory; the engine need not keep it as well.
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

/** It ends when we let go of it, and so does whoever reads it. */
const OPEN_STDIN = {
  OpenStdin: true,
  StdinOnce: true,
  AttachStdin: true,
  AttachStdout: true,
  AttachStderr: true,
  Tty: false,
} as const;
