import { expect, test } from 'vitest';
import type { Cluster } from '../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { UsedServers } from '../../contracts/servers.ts';
import { FakeStore } from '../../harness/testing/fake-store.ts';
import { SimulatedClock } from '../../harness/testing/simulated-clock.ts';
import { SECOND } from '../../lib/duration.ts';
import { withInstanceRestarts } from './instance-restarter.ts';

const [app, other, db, cache] = ['n1', 'n2', 'n3', 'n4'].map(nodeId) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
];

/** Performs steps, of which a number is a wait in seconds. Only `db` has `exitOnOutage`. */
async function perform(steps: string) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 4);
  const list = [
    { role: 'db', nodes: [db], exitOnOutage: true },
    { role: 'cache', nodes: [cache], exitOnOutage: false },
  ];
  const servers = { list, isServing: async () => true } as unknown as UsedServers;
  const target = { ...store.createFakeTarget(), servers };
  const cluster = withInstanceRestarts(store.baseCluster(), {
    target,
    clock,
    signal: new AbortController().signal,
    print() {},
  });
  const exits: string[] = [];
  cluster.onUnexpectedExit(({ explainedBy }) => exits.push(explainedBy ? 'explained' : 'crash'));
  const { processes, links, disks } = cluster as Required<Cluster>;
  let fault: AsyncDisposable | undefined;
  const actions: Record<string, (node: NodeId) => unknown> = {
    ...processes,
    stop: (node) => processes.kill(node),
    cut: async (to) => (fault = await links.cut([{ from: app, to }])),
    power: async (node) => (fault = await disks.failPower([node])),
    heal: () => fault?.[Symbol.asyncDispose](),
    exit: (node) => store.crash(node),
    hang: (node) => store.unresponsive.add(node),
  };
  const nodes: Record<string, NodeId> = { other, db, cache };
  const drive = async (): Promise<void> => {
    for (const [verb = '', name = ''] of `1, ${steps}, 1`.split(', ').map((one) => one.split(' ')))
      await (verb in actions
        ? actions[verb]?.(nodes[name] ?? app)
        : clock.sleep(Number(verb) * SECOND));
    await cluster[Symbol.asyncDispose]();
  };
  await clock.drive(drive());
  return [...exits, store.downNodes.includes(app) ? 'down' : 'up'].join(' ');
}

test.each([
  ['kill db, exit', 'explained down'],
  ['kill db, exit, 5, start db', 'explained up'],
  ['power db, exit, heal', 'explained up'],
  ['cut db, 1, heal, 1.9, exit', 'explained up'],
  ['cut db, 1, heal, 2.1, exit', 'crash down'],
  ['cut db, exit other', 'crash up'],
  ['cut db, exit, heal, 0.5, exit', 'explained crash down'],
  ['pause, 5, resume, exit', 'explained up'],
  ['kill cache, exit', 'crash down'],
  ['kill, kill cache, hang, start, 1, start cache, 9, exit', 'explained up'],
  ['kill, kill cache, start, 1, exit', 'crash down'],
  ['kill, kill cache, start cache, 1, hang, start, exit', 'crash down'],
  ['cut db, exit, kill, heal', 'explained down'],
  ['cut db, exit, pause, heal', 'explained down'],
  ['cut db, exit, pause, heal, 1, resume', 'explained up'],
])('%s: %s', async (steps, expected) => {
  expect(await perform(steps)).toBe(expected);
});
