/** Rewrites a Compose file so that its stack uses only the network and the volumes of one run. */
import { tagForUserBuild } from '../images/user-image.ts';
import { type ComposeMount, type ComposeService, unescapeDollars } from './project.ts';
import { classifyMount, type ComposeStack, statBindSource } from './stack.ts';

/** These fields would claim names or ports on the host, or belong to a node's pause container. */
const REMOVED_FIELDS = ['container_name', 'ports', 'links', 'networks', 'profiles', 'develop'];
const POD_FIELDS = ['hostname', 'domainname', 'expose', 'extra_hosts', 'mac_address'];
const DNS_FIELDS = ['dns', 'dns_opt', 'dns_search'];

export interface StackPlacement {
  /** The name of the project, and the prefix of its volumes. */
  readonly name: string;
  readonly network: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The pause container and the data volume of each node, by service. */
  readonly pods: ReadonlyMap<
    string,
    { readonly pauseContainerId: string; readonly volume: string }
  >;
}

export interface RewrittenStack {
  readonly model: object;
  /** The volumes to create, each with the directory to copy into it, if any. */
  readonly volumes: ReadonlyMap<string, string | undefined>;
  /** The files to copy into containers, in place of writable bind mounts. */
  readonly files: readonly {
    readonly service: string;
    readonly source: string;
    readonly target: string;
  }[];
}

export function rewriteStack(stack: ComposeStack, placement: StackPlacement): RewrittenStack {
  const volumes = new Map<string, string | undefined>();
  const files: RewrittenStack['files'][number][] = [];
  /** Services that share a volume or a directory also share its replacement. */
  const replacements = new Map<string, string>();
  const rewriteMount = (service: string, mount: ComposeMount): readonly ComposeMount[] => {
    const { type, source, target, read_only: isReadOnly = false } = mount;
    const kind = isWrittenByAnyService(stack, mount) ? 'directory' : classifyMount(mount);
    const path = unescapeDollars(source ?? '');
    if (kind === 'file') files.push({ service, source: path, target: unescapeDollars(target) });
    if (kind !== 'directory') return kind === 'file' ? [] : [mount];
    const key = `${type} ${source ?? `${service} ${target}`}`;
    const isData = stack.nodes.some(({ dataMount }) => dataMount === mount);
    const volume =
      (isData ? placement.pods.get(service)?.volume : replacements.get(key)) ??
      `${placement.name}-volume-${replacements.size + 1}`;
    replacements.set(key, volume);
    const isCopied = type === 'bind' && statBindSource(mount) !== undefined;
    volumes.set(volume, isCopied ? path : undefined);
    // A bind mount hides the image's files, whereas a volume starts with them.
    const options = type === 'bind' ? { nocopy: true } : mount['volume'];
    return [{ type: 'volume', source: volume, target, read_only: isReadOnly, volume: options }];
  };
  const services = Object.entries(stack.model.services).map(([name, service]) => [
    name,
    {
      ...rewriteNetworking(stack, placement, name),
      ...describeImage(stack, name),
      volumes: service.volumes?.flatMap((mount) => rewriteMount(name, mount)),
      labels: { ...service.labels, ...placement.labels },
      // Only a fault may restart a node, and nothing may outlive the run.
      restart: 'no',
      deploy: service.deploy && { ...service.deploy, restart_policy: undefined },
      // A terminal would change the format of the output stream.
      tty: false,
    },
  ]);
  const model = {
    ...stack.model,
    name: placement.name,
    services: Object.fromEntries(services),
    networks: { default: { name: placement.network, external: true } },
    volumes: Object.fromEntries(volumes.keys().map((name) => [name, { name, external: true }])),
  };
  return { model, volumes, files };
}

/** A read-only mount of a directory that another service writes must show that service's copy. */
function isWrittenByAnyService({ model }: ComposeStack, { type, source }: ComposeMount): boolean {
  return Object.values(model.services).some(({ volumes = [] }) =>
    volumes.some(
      (other) =>
        other.type === type && other.source === source && classifyMount(other) === 'directory',
    ),
  );
}

/** Returns the fields that select a service's image. A build must not replace the user's tags. */
export function describeImage(
  { model, file }: ComposeStack,
  name: string,
): Pick<ComposeService, 'image' | 'build'> & { readonly pull_policy?: string } {
  const { image, build } = model.services[name] ?? {};
  // Several services may use an image that only one of them builds.
  const [builder] =
    Object.entries(model.services).find(
      ([other, service]) =>
        service.build !== undefined &&
        (build === undefined ? service.image === image : other === name),
    ) ?? [];
  if (builder === undefined) return { image, pull_policy: 'missing' };
  const tag = tagForUserBuild(`${file}\n${builder}`);
  return { image: tag, build: build && { ...build, tags: undefined }, pull_policy: 'never' };
}

function rewriteNetworking(stack: ComposeStack, { pods }: StackPlacement, name: string): object {
  const service = stack.model.services[name] ?? {};
  const { network_mode: mode = '', sysctls = {} } = service;
  const omit = (fields: readonly string[]): object =>
    Object.fromEntries(Object.entries(service).filter(([field]) => !fields.includes(field)));
  // A sidecar joins the pod of its node.
  const pod = pods.get(mode.startsWith('service:') ? mode.slice('service:'.length) : name);
  if (pod !== undefined) {
    return {
      ...omit([...REMOVED_FIELDS, ...POD_FIELDS, ...DNS_FIELDS]),
      network_mode: `container:${pod.pauseContainerId}`,
      sysctls: Object.fromEntries(
        Object.entries(sysctls).filter(([key]) => !key.startsWith('net.')),
      ),
    };
  }
  if (mode === 'none' || mode.startsWith('service:')) return omit(REMOVED_FIELDS);
  const networks = { default: { aliases: listServiceNames(stack, name) } };
  return { ...omit([...REMOVED_FIELDS, 'network_mode']), networks };
}

/** Returns all host names by which the other services may know a service. */
export function listServiceNames({ model }: ComposeStack, name: string): readonly string[] {
  const { container_name: container, hostname, networks = {} } = model.services[name] ?? {};
  const aliases = Object.values(networks).flatMap((network) => network?.aliases ?? []);
  const linked = Object.values(model.services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([service, alias]) => (service === name ? [alias] : []));
  return [...new Set([name, container, hostname, ...aliases, ...linked])].flatMap(
    (one) => one ?? [],
  );
}
