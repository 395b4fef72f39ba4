import { defineNemesis } from 'gong';
import type { AdminDefinition, BuiltInClientTargetDefinition } from 'gong/target';

async function readMembers(url: string): Promise<string[]> {
  return (await (await fetch(`${url}/members`)).json()) as string[];
}

/** Enables `--nemesis membership`. The store knows its nodes by Gong's names, such as `n4`. */
const admin: AdminDefinition = {
  members: async (url) => ({ voters: await readMembers(url) }),
  async changeMembers(url, voters) {
    const request = { method: 'PUT', body: JSON.stringify(voters) };
    const { ok, status } = await fetch(`${url}/members`, request);
    return ok ? { type: 'done' } : { type: 'unknown', error: `status ${status}` };
  },
};

/** An alternative to `admin`, for a store that joins and retires nodes in its own steps. */
const handOver = defineNemesis({
  effects: ['changes-members', 'may-erase-state'],
  async inject({ nodes, spares, random, cluster, reportMembers, skip }) {
    if (spares.length === 0) skip('no node is spare');
    const [old, fresh] = [random.pick(nodes), random.pick(spares)];
    const { ok, status } = await fetch(`${old.url}/hand-over?to=${fresh.id}`, { method: 'POST' });
    if (!ok) throw new Error(`status ${status}`);
    reportMembers([...nodes.filter((node) => node !== old), fresh]);
    await cluster.erase(old);
  },
  // A request that has failed may still have changed the members.
  heal: async ({ nodes, random, reportMembers }) =>
    reportMembers(await readMembers(random.pick(nodes).url)),
});

/** A store without a leader that speaks etcd's protocol. */
export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 'etcd' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 3,
  admin,
  faults: { 'hand-over': handOver },
  survives: ['kill', 'pause', 'membership'],
  // Gong starts the spares together with the first members, which `initial` lists. A spare must pass
  // the probe, but gets no clients until it is added.
  launch({ node, initial, clientPort, peerPort, dataDir, peers }) {
    const args = [
      `--name=${node}`,
      `--port=${clientPort}`,
      `--peer-port=${peerPort}`,
      `--data=${dataDir}`,
      ...peers.map(({ id, host, port }) => `--peer=${id}=${host}:${port}`),
    ];
    const first = initial.includes(node) ? [`--form-cluster=${initial.join()}`] : [];
    // An erased node must not form a second cluster when it restarts.
    return { command: './my-store', args: [...args, ...first], restart: { args } };
  },
};
