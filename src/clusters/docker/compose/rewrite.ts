/** Rewrites a Compose file so that its stack uses only the network and the volumes of one run. */
import { type ComposeMount, unescapeDollars, describeImage } from './project.ts';
import { classifySharedMount, findTmpfsOptions, statBindSource } from './mounts.ts';
import type { ComposeStack } from './stack.ts';

/** These fields would claim names or ports on the host, or belong to a pause container. */
const REMOVED_FIELDS = ['container_name', 'ports', 'links', 'networks', 'profiles', 'develop'];
const POD_FIELDS = ['hostname', 'domainname', 'expose', 'extra_hosts', 'mac_address'];
const DNS_FIELDS = ['dns', 'dns_opt', 'dns_search'];

export interface StackPlacement {
  /** The name of the project, and the prefix of its volumes. */
  readonly name: string;
  /** The directory of the Docker host that holds the copies of mounted files. */
  readonly filesDirectory: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The id of the pause container of each service that has its own network. */
  readonly pauseContainers: ReadonlyMap<string, string>;
  /** The data volume of each node, by service. */
  readonly dataVolumes: ReadonlyMap<string, string>;
}

export interface PrivateVolume {
  /** The directory of the host to copy into the volume. */
  readonly copyOf?: string;
  /** The options of a volume in memory, which loses its data when its last container stops. */
  readonly tmpfs?: Readonly<Record<string, string>> | undefined;
}

export interface RewrittenStack {
  readonly model: object;
  /** The volumes to create, by name. */
  readonly volumes: ReadonlyMap<string, PrivateVolume>;
  /** The files to copy into `StackPlacement.filesDirectory`, each named by its index. */
  readonly files: readonly string[];
}

export function rewriteStack(stack: ComposeStack, placement: StackPlacement): RewrittenStack {
  const volumes = new Map<string, PrivateVolume>();
  const files: string[] = [];
  const keyOf = (service: string, { type, source, target }: ComposeMount): string =>
    `${type} ${source ?? `${service} ${target}`}`;
  /** Services that share a volume or a directory also share its replacement. */
  const replacements = new Map(
    stack.nodes.flatMap(({ service, dataMount }) =>
      dataMount === undefined
        ? []
        : [[keyOf(service, dataMount), placement.dataVolumes.get(service)]],
    ),
  );
  const rewriteMount = (service: string, mount: ComposeMount): ComposeMount => {
    const { type, source = '', target, read_only: isReadOnly = false } = mount;
    const kind = classifySharedMount(stack, mount);
    const path = unescapeDollars(source);
    if (kind === 'file') {
      if (!files.includes(path)) files.push(path);
      const copy = `${placement.filesDirectory}/${files.indexOf(path)}`;
      return { type, source: copy, target, read_only: isReadOnly };
    }
    if (kind !== 'directory') return mount;
    const key = keyOf(service, mount);
    const volume = replacements.get(key) ?? `${placement.name}-volume-${replacements.size + 1}`;
    replacements.set(key, volume);
    const isCopied = type === 'bind' && statBindSource(mount) !== undefined;
    volumes.set(volume, isCopied ? { copyOf: path } : { tmpfs: findTmpfsOptions(stack, mount) });
    // A bind mount hides the image's files, whereas a volume starts with them.
    const options = type === 'bind' ? { nocopy: true } : mount['volume'];
    return { type: 'volume', source: volume, target, read_only: isReadOnly, volume: options };
  };
  const services = Object.entries(stack.model.services).map(([name, service]) => [
    name,
    {
      ...rewriteNetworking(stack, placement, name),
      ...describeImage(stack, name),
      volumes: service.volumes?.map((mount) => rewriteMount(name, mount)),
      // A proxy of the running stack may find its backends by their labels.
      labels: placement.labels,
      label_file: undefined,
      // The engine would send the logs from the host's network, possibly to the running stack.
      logging: undefined,
      // Only a fault may restart a node, and no service may start again with the engine.
      restart:
        placement.dataVolumes.has(name) || (service['restart'] ?? 'no') === 'no'
          ? 'no'
          : 'on-failure',
      deploy: service.deploy && { ...service.deploy, restart_policy: undefined },
      // A terminal would change the format of the output stream.
      tty: false,
    },
  ]);
  const model = {
    ...stack.model,
    name: placement.name,
    services: Object.fromEntries(services),
    networks: undefined,
    volumes: Object.fromEntries(volumes.keys().map((name) => [name, { name, external: true }])),
  };
  return { model, volumes, files };
}

function rewriteNetworking(
  stack: ComposeStack,
  { pauseContainers }: StackPlacement,
  name: string,
): object {
  const service = stack.model.services[name] ?? {};
  const { network_mode: mode = '', sysctls = {} } = service;
  const omit = (fields: readonly string[]): object =>
    Object.fromEntries(Object.entries(service).filter(([field]) => !fields.includes(field)));
  // A sidecar joins the pod of its service.
  const pod = pauseContainers.get(
    mode.startsWith('service:') ? mode.slice('service:'.length) : name,
  );
  if (pod === undefined) return omit(REMOVED_FIELDS);
  return {
    ...omit([...REMOVED_FIELDS, ...POD_FIELDS, ...DNS_FIELDS]),
    network_mode: `container:${pod}`,
    sysctls: Object.fromEntries(Object.entries(sysctls).filter(([key]) => !key.startsWith('net.'))),
  };
}

/** Returns all host names by which the other services may know a service. */
export function listServiceNames({ model }: ComposeStack, name: string): readonly string[] {
  const { hostname, networks = {}, ...service } = model.services[name] ?? {};
  const container = service.container_name ?? `${model.name}-${name}-1`;
  const aliases = Object.values(networks).flatMap((network) => network?.aliases ?? []);
  const linked = Object.values(model.services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([service, alias]) => (service === name ? [alias] : []));
  return [...new Set([name, container, hostname, ...aliases, ...linked])].flatMap(
    (one) => one ?? [],
  );
}
