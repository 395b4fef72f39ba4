import { buildAddressFields } from '../../clusters/launch-request.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchRequest, LaunchSpec, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { INSTANCE_ROLE } from '../../lib/roles.ts';
import type { UnparsedSettingValues } from '../../targets/define-settings.ts';
import { findWhyNotServing, prepareServer } from './prepare.ts';
import type { Server } from './servers.ts';

/**
 * Adds the servers to the target of a service. That target sees only its instances, and neither
 * the nodes nor the settings of the servers.
 */
export function makeServiceTarget(
  service: Target,
  servers: readonly Server[],
  runSettings: UnparsedSettingValues = {},
): Target {
  const targets = new Map(servers.map((one) => [one, one.configure(runSettings)]));
  const serverNodes = servers.flatMap(({ nodes }) => nodes);
  const isInstance = (node: NodeId): boolean => !serverNodes.includes(node);
  /** The target of each launched server node, by its client URL. */
  const launched = new Map<string, Target>();
  const ownSettings = (settings: UnparsedSettingValues): UnparsedSettingValues =>
    Object.fromEntries(
      Object.entries(settings).filter(([name]) => !servers.some((one) => one.hasSetting(name))),
    );

  function launchInstance(request: LaunchRequest): LaunchSpec {
    const uses = servers.map((one) => {
      const urls = one.listUrls(request);
      return [one.role, { url: urls[0] ?? '', urls }] as const;
    });
    const instances = request.nodes.filter(({ id }) => isInstance(id));
    const own = {
      ...request,
      ...buildAddressFields(request.node, instances),
      initial: request.initial.filter(isInstance),
      settings: ownSettings(request.settings),
      uses: Object.fromEntries(uses),
    };
    const spec = defined(service.launch?.(own), 'the service has no launch function');
    return { ...spec, clientOf: serverNodes };
  }

  const bootstrap = service.bootstrap?.bind(service);
  return {
    ...service,
    roles: [
      ...(service.roles ?? [{ name: INSTANCE_ROLE }]),
      ...servers.map(({ role: name, nodes: { length: nodes } }) => {
        return { name, nodes, servesClients: false, isServer: true } as const;
      }),
    ],
    servers: {
      list: servers.map((one) => one.describe(runSettings)),
      async isServing(role, cluster) {
        const [{ nodes }, target] = defined(
          [...targets].find(([one]) => one.role === role),
          `${role} is no server`,
        );
        return (
          (await findWhyNotServing(
            target,
            nodes.map((node) => cluster.url(node)),
          )) === undefined
        );
      },
      async prepare(cluster, signal) {
        await awaitAllSettled(
          Array.from(targets, ([one, target]) => prepareServer(one, target, cluster, signal)),
        );
      },
    },
    ...(targets.values().some((one) => one.needsLinkProxies === true) && {
      needsLinkProxies: true,
    }),
    launchNotes: () => [service, ...targets.values()].flatMap((one) => one.launchNotes?.() ?? []),
    withSettings: (settings) => makeServiceTarget(service, servers, settings),
    resolveSettings: (given) =>
      Object.assign(
        { ...service.resolveSettings(ownSettings(given)) },
        ...servers.map((one) => one.resolveSettings(given)),
      ),
    ...(service.launch !== undefined && {
      launch(request) {
        const [server, target] =
          [...targets].find(([one]) => one.nodes.includes(request.node)) ?? [];
        if (server === undefined || target === undefined) return launchInstance(request);
        launched.set(`http://${request.host}:${request.clientPort}`, target);
        return server.launch(target, request);
      },
    }),
    ...(bootstrap && {
      bootstrap: (urls, ...limits) =>
        bootstrap(new Map([...urls].filter(([node]) => isInstance(node))), ...limits),
    }),
    async probe(url, timeoutNs, isStrict) {
      const server = launched.get(url);
      if (server === undefined) return service.probe(url, timeoutNs, isStrict);
      const status = await server.probe(url, timeoutNs);
      // The elections of a server are not those of the service.
      return status === undefined || 'failure' in status ? status : {};
    },
  };
}
