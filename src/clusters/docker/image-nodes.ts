import type Dockerode from 'dockerode';
import type { NodeId } from '../../contracts/names.ts';
import type {
  ContainerCommand,
  ContainerLaunch,
  LaunchRequest,
  UserContainerLaunch,
} from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { buildAddressFields } from '../launch-request.ts';
import { OPEN_STDIN_OPTIONS } from './container-shell.ts';
import type { DockerEngineConnection } from './engine.ts';
import type { EnsureImageOptions } from './images/build-context.ts';
import { ensureImage } from './images/index.ts';
import { prepareUserImage, type UsedImage } from './images/user-image.ts';
import type { CreatedNode, CreatedNodes, NodeCreationSetup, NodeSource } from './node-source.ts';
import {
  buildSharedMounts,
  CLIENT_PORT,
  PEER_PORT,
  type PodNetworkSettings,
  type PodSandbox,
} from './pod.ts';
import { buildVolumeMount, openVolumeToAllUsers, runsAsRoot } from './volumes.ts';

/** The default mount point of a node's data volume. */
const DATA_DIR = '/data';

/** The capabilities that root needs to run a server as another user and manage it. */
const SWITCH_USER_CAPABILITIES = ['SETUID', 'SETGID', 'CHOWN', 'FOWNER', 'DAC_OVERRIDE', 'KILL'];

export interface ImageNodeOptions {
  readonly container: ContainerLaunch | UserContainerLaunch;
  /** The number of initial members. */
  readonly nodes: number;
  readonly settings: Readonly<Record<string, string>>;
}

/** Runs every node from one image: one of Gong's own, or that of a target file. */
export class ImageNodeSource implements NodeSource {
  readonly peerPort: number;
  readonly #options: ImageNodeOptions;
  readonly #user: UserContainerLaunch | undefined;
  readonly #clientPort: number;
  readonly #dataDir: string;
  #imageId: string | undefined;

  constructor(options: ImageNodeOptions) {
    this.#options = options;
    this.#user = 'source' in options.container ? options.container : undefined;
    this.peerPort = this.#user?.peerPort ?? PEER_PORT;
    this.#clientPort = this.#user?.clientPort ?? CLIENT_PORT;
    this.#dataDir = this.#user?.dataDir ?? DATA_DIR;
  }

  describePod(): PodNetworkSettings {
    return { clientPort: this.#clientPort };
  }

  async prepareImages(
    engine: DockerEngineConnection,
    options: EnsureImageOptions,
  ): Promise<readonly UsedImage[]> {
    const { container, settings } = this.#options;
    const image =
      'source' in container
        ? await prepareUserImage(engine, container.source, options)
        : await ensureImage(
            engine,
            typeof container.image === 'string' ? container.image : container.image(settings),
            options,
          );
    this.#imageId = image.id;
    return [image];
  }

  async createNodes(setup: NodeCreationSetup): Promise<CreatedNodes> {
    const { docker } = setup.engine;
    const imageId = defined(this.#imageId, 'the image was not prepared');
    const isRoot = runsAsRoot((await docker.getImage(imageId).inspect()).Config.User);
    const create = async (sandbox: PodSandbox): Promise<[NodeId, CreatedNode]> => {
      const { node, name } = sandbox;
      const { restart, ...first } = this.#buildCommand(this.#buildRequest(setup, node));
      const createContainer = (suffix: string, command: ContainerCommand) =>
        docker.createContainer({
          name: `${name}-${suffix}`,
          Image: imageId,
          ...this.#buildContainerOptions(setup, sandbox, command),
        });
      const container = await createContainer('node', first);
      if (!isRoot) await openVolumeToAllUsers(setup, setup.volumeOf(node));
      const createSuccessor = restart && (() => createContainer('restarted', restart));
      return [node, { container, dataDir: this.#dataDir, createSuccessor }];
    };
    return { nodes: new Map(await awaitAllSettled(setup.sandboxes.map(create))) };
  }

  #buildRequest({ sandboxes, nodes, name }: NodeCreationSetup, node: NodeId): LaunchRequest {
    const addresses = sandboxes.map(({ node: id, address: host, clientPort }) => {
      return { id, host, clientPort, peerPort: this.peerPort };
    });
    return {
      ...buildAddressFields(node, addresses),
      clusterId: name,
      dataDir: this.#dataDir,
      initial: nodes.slice(0, this.#options.nodes),
      settings: this.#options.settings,
    };
  }

  #buildCommand(request: LaunchRequest): ReturnType<UserContainerLaunch['launch']> {
    const { container } = this.#options;
    if ('source' in container) return container.launch(request);
    const { command, args, env } = container.launch(request);
    return { command: [command, ...args], env };
  }

  #buildContainerOptions(
    setup: NodeCreationSetup,
    sandbox: PodSandbox,
    { command, env }: ContainerCommand,
  ): Dockerode.ContainerCreateOptions {
    const { container } = this.#options;
    const { labels, shared } = setup;
    // A user's image runs as it does with `docker run`. Gong's own images need fewer privileges.
    const restrictions = !('source' in container) && {
      CapDrop: ['ALL'],
      CapAdd: container.switchesUser === true ? SWITCH_USER_CAPABILITIES : [],
      SecurityOpt: ['no-new-privileges'],
    };
    return {
      ...(this.#user === undefined ? { Entrypoint: [] } : { Healthcheck: { Test: ['NONE'] } }),
      ...(command && { Cmd: [...command] }),
      Env: [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...setup.env],
      Labels: labels,
      ...OPEN_STDIN_OPTIONS,
      HostConfig: {
        NetworkMode: `container:${sandbox.pauseContainerId}`,
        Mounts: [
          buildVolumeMount(labels, setup.volumeOf(sandbox.node), this.#dataDir),
          ...buildSharedMounts({ name: sandbox.name, labels, shared }),
        ],
        ...restrictions,
        // The output is saved in the run directory, so Docker need not store it.
        LogConfig: { Type: 'none', Config: {} },
      },
    };
  }
}
