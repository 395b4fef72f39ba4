import { statSync } from 'node:fs';
import path from 'node:path';
import {
  composeFileError,
  type ComposeMount,
  type ComposeProject,
  type ComposeService,
  readComposeProject,
  unescapeDollars,
} from './project.ts';

/** A service that Gong treats as a node. */
export interface ComposeNode {
  readonly service: string;
  /** The port in the container on which the node serves clients. */
  readonly clientPort: number;
  /** The mount that holds the node's data and that no other node uses, if Gong can identify it. */
  readonly dataMount: ComposeMount | undefined;
}

/** A Compose file that Gong can run without touching anything outside the run. */
export interface ComposeStack extends ComposeProject {
  /** The services n1, n2 and so on. */
  readonly nodes: readonly ComposeNode[];
  readonly peerPort: number | undefined;
}

export interface ComposeSelection {
  readonly file: string;
  /** By default all services, if they have the same image. */
  readonly services: readonly string[] | undefined;
  /** By default each node's first published or exposed port. */
  readonly clientPort: number | undefined;
  readonly peerPort: number | undefined;
}

/** @throws UserError (`usage`, GONG-E220) */
export async function loadComposeStack(selection: ComposeSelection): Promise<ComposeStack> {
  return selectComposeNodes(await readComposeProject(selection.file), selection);
}

export function selectComposeNodes(
  project: ComposeProject,
  { services, clientPort, peerPort }: Omit<ComposeSelection, 'file'>,
): ComposeStack {
  const all = project.model.services;
  for (const [name, service] of Object.entries(all)) requireIsolatedService(project, name, service);
  const chosen = (services ?? listEqualServices(all)).map((name, i, names) => {
    const service = Object.hasOwn(all, name) ? all[name] : undefined;
    if (service !== undefined && names.indexOf(name) === i) return { name, service };
    throw composeFileError(
      service === undefined ? `it has no service ${name}` : `--services lists ${name} twice`,
      `the services are ${Object.keys(all).join(', ')}`,
      'correct --services; enable the services of a profile with COMPOSE_PROFILES',
    );
  });
  // Many files publish the port of only one node.
  const commonPort = chosen.map(({ service }) => findClientPort(service)).find(Boolean);
  const nodes = chosen.map(({ name, service }): ComposeNode => {
    requireSingleContainer(name, service);
    const port = clientPort ?? findClientPort(service) ?? commonPort;
    if (port !== undefined)
      return {
        service: name,
        clientPort: port,
        dataMount: findDataMount(
          project,
          name,
          chosen.map((one) => one.name),
        ),
      };
    throw composeFileError(
      `the client port of ${name} is unknown`,
      'no node has ports or expose',
      'pass the port in the container, for example --ports 8080',
    );
  });
  return { ...project, nodes, peerPort };
}

function listEqualServices(services: Readonly<Record<string, ComposeService>>): readonly string[] {
  const names = Object.keys(services);
  const images = Object.values(services).map(({ image, build }) => JSON.stringify(image ?? build));
  if (new Set(images).size === 1) return names;
  throw composeFileError(
    'Gong cannot tell which services are the nodes',
    names.length === 0 ? 'the file has no services' : `${names.join(', ')} have different images`,
    'name the nodes, for example --services db1,db2,db3',
  );
}

function findClientPort({ ports = [], expose = [] }: ComposeService): number | undefined {
  const published = ports.find(({ protocol = 'tcp' }) => protocol === 'tcp')?.target;
  const exposed = expose.find((port) => !port.endsWith('/udp'));
  return published ?? (exposed === undefined ? undefined : Number.parseInt(exposed, 10));
}

/** Faults on a mount without the node's data would prove nothing, so a doubtful case has no result. */
function findDataMount(
  project: ComposeProject,
  name: string,
  nodes: readonly string[],
): ComposeMount | undefined {
  const mountsOf = (node: string): readonly ComposeMount[] =>
    project.model.services[node]?.volumes ?? [];
  const writable = mountsOf(name).filter((mount) => classifyMount(mount) === 'directory');
  const [mount, ...others] =
    writable.length === 1
      ? writable
      : writable.filter(({ target }) => /data|\/var\/lib\//i.test(target));
  if (mount === undefined || others.length > 0 || findTmpfsOptions(project, mount) !== undefined)
    return undefined;
  const foreign = nodes.filter((node) => node !== name).flatMap(mountsOf);
  return foreign.some(({ source }) => source !== undefined && source === mount.source)
    ? undefined
    : mount;
}

export function findTmpfsOptions(
  { model }: ComposeProject,
  { type, source = '' }: ComposeMount,
): Readonly<Record<string, string>> | undefined {
  const options = type === 'volume' ? model.volumes[source]?.driver_opts : undefined;
  return options?.['type'] === 'tmpfs' ? options : undefined;
}

/** `directory` and `file` are writable, and need a private copy. `unchanged` cannot affect the host. */
export type MountKind = 'directory' | 'file' | 'special' | 'unchanged';

export function classifyMount(mount: ComposeMount): MountKind {
  if (mount.type === 'volume') return 'directory';
  if (mount.type !== 'bind') return mount.type === 'npipe' ? 'special' : 'unchanged';
  const stats = statBindSource(mount);
  if (stats === undefined) return 'directory';
  if (!stats.isFile() && !stats.isDirectory()) return 'special';
  return mount.read_only === true ? 'unchanged' : stats.isFile() ? 'file' : 'directory';
}

/** Returns undefined if the source of a bind mount does not exist. */
export function statBindSource({ source = '' }: ComposeMount): ReturnType<typeof statSync> {
  return statSync(path.resolve(unescapeDollars(source)), { throwIfNoEntry: false });
}

/** Rejects every feature through which a service could reach the host or a running stack. */
function requireIsolatedService(
  { model }: ComposeProject,
  name: string,
  service: ComposeService,
): void {
  const refuse = (what: string, why: string, fix: string): Error =>
    composeFileError(
      `the service ${name} ${what}`,
      why,
      `${fix}, in a copy of the file if necessary`,
    );
  for (const field of ['network_mode', 'pid', 'ipc']) {
    const mode = service[field];
    if (typeof mode !== 'string' || !/^(?:host$|container:)/.test(mode)) continue;
    const why = 'the service would share a namespace with programs outside the run';
    throw refuse(`has ${field}: ${mode}`, why, `remove ${field}`);
  }
  for (const field of ['devices', 'external_links', 'use_api_socket', 'provider']) {
    if (service[field] === undefined) continue;
    throw refuse(
      `has ${field}`,
      'the service would use resources outside the run',
      `remove ${field}`,
    );
  }
  if (service.volumes_from?.some((one) => one.startsWith('container:')) === true)
    throw refuse(
      'uses the volumes of a container',
      'faults could damage them',
      'remove volumes_from',
    );
  for (const mount of service.volumes ?? []) {
    const { type, source = '' } = mount;
    const {
      external,
      driver = 'local',
      driver_opts: options,
    } = (type === 'volume' ? model.volumes[source] : undefined) ?? {};
    const isElsewhere =
      driver !== 'local' || (options !== undefined && options['type'] !== 'tmpfs');
    if (Boolean(external) || isElsewhere)
      throw refuse(
        `uses the external volume ${source}`,
        'faults could damage its data',
        'make it an ordinary volume',
      );
    if (classifyMount(mount) === 'special')
      throw refuse(`mounts ${source}`, 'Gong cannot copy a socket or a device', 'remove the mount');
  }
  if (Object.values(service.networks ?? {}).some((one) => one?.ipv4_address !== undefined)) {
    const why = 'Gong uses a subnet of its own, so that it can run beside a running stack';
    throw refuse('has a fixed ipv4_address', why, 'address the services by name');
  }
}

function requireSingleContainer(name: string, service: ComposeService): void {
  const replicas = service.deploy?.replicas ?? service.scale ?? 1;
  if (replicas === 1 && !/^(?:none$|service:)/.test(service.network_mode ?? '')) return;
  throw composeFileError(
    `the service ${name} cannot be a node`,
    replicas === 1
      ? 'the service has no network of its own'
      : `the service has ${replicas} replicas`,
    'define one service with its own network for each node',
  );
}
