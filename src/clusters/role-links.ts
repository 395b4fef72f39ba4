/**
 * Adds the links whose one end is `role=NAME`. Such an end stands for all nodes of the role, and
 * `role=clients` for Gong's clients.
 */
import type { Cluster, LinkControl, LinkTraffic } from '../contracts/cluster.ts';
import type { ClientControl } from '../contracts/machine.ts';
import { type Link, type NodeId, nodeId } from '../contracts/names.ts';
import { defined } from '../lib/assert.ts';
import { CLIENTS_ROLE, parseRoleName, type RolesByNode } from '../lib/roles.ts';
import { extendCluster } from './extend-cluster.ts';
import { RequestAbandoner } from './local/abandoned-requests.ts';
import { LinkProxyManager } from './local/link-table.ts';
import { HOST, type LinkFault } from './local/protocol.ts';

export const CLIENTS_END: NodeId = nodeId(`role=${CLIENTS_ROLE}`);

const toNode = (to: NodeId): Link => ({ from: CLIENTS_END, to });

/**
 * Takes over the cluster, also if it throws.
 *
 * @param proxiesClients - whether the clients connect through proxies in this process
 */
export async function withRoleLinks(
  cluster: Cluster,
  roles: RolesByNode,
  proxiesClients: boolean,
): Promise<Cluster> {
  const { links: between } = cluster;
  if (!proxiesClients && (between === undefined || roles === undefined)) return cluster;
  await using opening = new AsyncDisposableStack();
  opening.use(cluster);
  const clients = opening.use(new LinkProxyManager());
  await clients.startProxies(
    (proxiesClients ? cluster.nodes : []).map((node) => {
      const { hostname: targetHost, port } = new URL(cluster.url(node));
      return { ...toNode(node), port: 0, targetHost, targetPort: Number(port) };
    }),
  );
  const owned = opening.move();
  return extendCluster(cluster, {
    ...(between && {
      links: createRoleLinkControl(
        between,
        clients,
        roles,
        proxiesClients ? CLIENTS_END : undefined,
      ),
    }),
    ...(proxiesClients && {
      clients: createClientControl(clients),
      proxiedUrl: (node) => `http://${HOST}:${clients.portOf(toNode(node))}`,
    }),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  });
}

function createClientControl(proxies: LinkProxyManager): ClientControl {
  // The link control numbers its faults upwards.
  let lastFault = 0;
  return {
    abandonRequests(nodes, { probability, seed }) {
      const active = nodes.map((node) => {
        const abandoner = new RequestAbandoner({ probability, seed: `${seed}/${node}` });
        proxies.injectAbandoner(--lastFault, toNode(node), abandoner);
        return { node, abandoner, fault: lastFault };
      });
      return {
        get seen() {
          return active.map(({ node, abandoner: { truncated, delivered } }) => {
            return { type: 'disconnects', node, truncated, delivered } as const;
          });
        },
        [Symbol.asyncDispose]: async () => active.forEach(({ fault }) => proxies.heal(fault)),
      };
    },
    healAll: () => proxies.healAll(),
  };
}

function createRoleLinkControl(
  between: LinkControl,
  clients: LinkProxyManager,
  roles: RolesByNode,
  clientsEnd: NodeId | undefined,
): LinkControl {
  const expandEnd = (end: NodeId): readonly NodeId[] => {
    const nodes = Object.entries(roles ?? {}).filter(([, { name }]) => name === parseRoleName(end));
    // The cluster itself knows the roles of Compose services.
    return nodes.length === 0 ? [end] : nodes.map(([node]) => nodeId(node));
  };
  const split = (links: readonly Link[]): Record<'ofClients' | 'ofNodes', readonly Link[]> => {
    const all = links
      .flatMap((one) =>
        expandEnd(one.from).flatMap((from) => expandEnd(one.to).map((to) => ({ from, to }))),
      )
      // No node opens a connection to a client.
      .filter(({ from, to }) => from !== to && to !== clientsEnd);
    const distinct = [...new Map(all.map((one) => [`${one.from}->${one.to}`, one])).values()];
    return {
      ofClients: distinct.filter(({ from }) => from === clientsEnd),
      ofNodes: distinct.filter(({ from }) => from !== clientsEnd),
    };
  };
  let faults = 0;
  const inject = async (
    links: readonly Link[],
    what: LinkFault,
    injectBetween: (ofNodes: readonly Link[]) => Promise<AsyncDisposable> | undefined,
  ): Promise<AsyncDisposable> => {
    const { ofClients, ofNodes } = split(links);
    await using active = new AsyncDisposableStack();
    if (ofNodes.length > 0)
      active.use(await defined(injectBetween(ofNodes), `the links do not support ${what.type}`));
    const fault = faults++;
    clients.inject(fault, ofClients, what);
    active.defer(() => clients.heal(fault));
    return active.move();
  };
  return {
    cut: (links) => inject(links, { type: 'cut' }, (own) => between.cut(own)),
    delayTraffic: (links, delay) =>
      inject(links, { type: 'slow', delay }, (own) => between.delayTraffic(own, delay)),
    resetEvery: (links, everyNs) =>
      inject(links, { type: 'reset-every', everyNs }, (own) => between.resetEvery(own, everyNs)),
    loseResponses: (links, everyNs) =>
      inject(links, { type: 'lose-responses', everyNs }, (own) =>
        between.loseResponses?.(own, everyNs),
      ),
    addNoise: (links, noise) =>
      inject(links, { type: 'noise', noise }, (own) => between.addNoise?.(own, noise)),
    async reset(links) {
      const { ofClients, ofNodes } = split(links);
      const own = Number(await clients.handleRequest({ type: 'reset', links: ofClients }));
      return own + (ofNodes.length === 0 ? 0 : await between.reset(ofNodes));
    },
    async healAll() {
      clients.healAll();
      await between.healAll();
    },
    async traffic(link) {
      const { ofClients, ofNodes } = split([link]);
      const counters = await Promise.all(ofNodes.map((one) => between.traffic(one)));
      return sumTraffic([...counters, ...ofClients.map((one) => clients.traffic(one))]);
    },
    ...(between.dropPackets && { dropPackets: between.dropPackets.bind(between) }),
    ...(between.throttle && { throttle: between.throttle.bind(between) }),
    ...(between.disturbMessages && { disturbMessages: between.disturbMessages.bind(between) }),
    ...(between.isUnused && { isUnused: between.isUnused.bind(between) }),
  };
}

function sumTraffic(all: readonly LinkTraffic[]): LinkTraffic {
  const zero = { forwardedBytes: 0, heldBytes: 0, delayedBytes: 0, connections: 0, resets: 0 };
  const sums: Record<string, number> = {};
  for (const [name, count] of all.flatMap((one) => Object.entries(one)))
    sums[name] = (sums[name] ?? 0) + Number(count);
  return { ...zero, ...sums };
}
