import { describe, expect, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import type { Cluster, LinkControl, NodeFiles } from '../contracts/cluster.ts';
import type { ActiveObservedFault } from '../contracts/machine.ts';
import { type NodeId, nodeId } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import type { Target } from '../contracts/target.ts';
import { withAdminOperations } from '../clusters/admin-operations.ts';
import { withRestarts } from '../clusters/restarts.ts';
import { SECOND } from '../lib/duration.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { FakeStore } from './testing/fake-store.ts';

type Change = (cluster: Cluster, store: FakeStore) => Partial<Cluster>;

interface IneffectiveFault {
  readonly shape: string;
  /** Adds a working control that the fake store lacks. */
  readonly provide?: Change;
  /** Makes the control report success without an effect. */
  readonly sabotage: Change;
  /** The sanity check that must fail. */
  readonly gate: string;
}

const HEALED = { [Symbol.asyncDispose]: async () => {} };

/** The nodes bypass their links, so a fault on them changes nothing. */
const bypassLinks: Change = ({ links }) => ({
  links: {
    ...(links as LinkControl),
    cut: async () => HEALED,
    delayTraffic: async () => HEALED,
    dropPackets: async () => HEALED,
    throttle: async () => HEALED,
    addNoise: async () => HEALED,
    resetEvery: async () => HEALED,
    disturbMessages: async () => HEALED,
    traffic: async () => ({
      forwardedBytes: 0,
      heldBytes: 0,
      delayedBytes: 0,
      connections: 0,
      resets: 0,
    }),
  },
});

const countMessages: Change = (_, { links }) => {
  let count = 0;
  return {
    messages: {} as NonNullable<Cluster['messages']>,
    links: {
      ...links,
      disturbMessages: async () => HEALED,
      traffic: async (link) => ({
        ...(await links.traffic(link)),
        duplicatedMessages: count++,
        reorderedMessages: count,
      }),
    },
  };
};

const abandonRequests =
  (truncated: number): Change =>
  () => ({
    clients: {
      abandonRequests: (nodes) => ({
        ...HEALED,
        seen: nodes.map((node) => ({ type: 'disconnects', node, truncated, delivered: 0 })),
      }),
      healAll() {},
    },
  });

/** Gong signals a wrapper, and the server keeps running. */
const signalWrappers: Change = ({ nodes }) => {
  const pids = new Map(nodes.map((node, i) => [node, i + 1]));
  let nextPid = 10;
  return {
    processes: {
      pid: (node) => pids.get(node),
      kill: async (node) => void pids.delete(node),
      stop: async (node) => pids.delete(node),
      start: async (node) => void pids.set(node, nextPid++),
      pause: async () => {},
      resume: async () => {},
    },
  };
};

/** Every observation of the fault shows the state before it. */
async function keepFirstObservation(injecting: Promise<ActiveObservedFault>) {
  const fault = await injecting;
  const before = [...fault.seen];
  const seen = (['before', 'in-force', 'healed'] as const).flatMap((moment) =>
    before.map((one) => ({ ...one, moment })),
  );
  return { ...fault, seen };
}

const ignoreLimits: Change = (_, { machine: { resources } }) => ({
  resources: {
    ...resources,
    limitCpu: (...args) => keepFirstObservation(resources.limitCpu(...args)),
    limitMemory: (...args) => keepFirstObservation(resources.limitMemory(...args)),
  },
});

const pretendAdmin: Change = (_, store) => ((store.pretendsAdmin = true), {});

const provideFiles =
  (paths: readonly string[]): Change =>
  () => ({
    files: {
      open: async () =>
        ({
          ...HEALED,
          list: async () => paths.map((path) => ({ path, bytes: 3 })),
          read: async () => Uint8Array.of(0, 1, 2),
          removeAll: async () => {},
        }) as unknown as NodeFiles,
    },
  });

/** The nodes write files under the filter, and `withData` are the nodes that read them again. */
const provideStorage =
  (withData: (nodes: readonly NodeId[]) => readonly NodeId[]): Change =>
  ({ nodes }, { disks, processes }) => ({
    disks: {
      ...disks,
      locator: {
        markLoadStart: async () => {},
        findData: async () => ({ nodes: withData(nodes), unreadFiles: [], untestedFiles: [] }),
      },
    },
    storage: {
      async injectAtSite({ nodes: victims, action }) {
        for (const node of victims) await processes.kill(node);
        const hit = { site: 'write wal', moment: 'after', operation: 'write wal' } as const;
        const seen = { type: 'storage', action, hit, lastOperations: [], writes: 1 } as const;
        return {
          hit,
          looks: victims.map((node) => ({ ...seen, node })),
          async [Symbol.asyncDispose]() {
            for (const node of victims) await processes.start(node);
          },
        };
      },
      crashInFirstStart: async () => undefined,
      markLoadStart: async () => {},
      readUsage: async () => ({ sites: [], activeNodes: nodes, unobservedFiles: [] }),
      healAll: async () => {},
    },
  });

const missData = (kind: string, shape: string): IneffectiveFault => ({
  shape,
  provide: provideStorage((nodes) => nodes),
  sabotage: provideStorage(() => []),
  gate: `data-${kind}`,
});

/** Gong cannot know what a script does, so `exec` needs no evidence of an effect. */
const KINDS_WITHOUT_EVIDENCE = ['exec'];

const INEFFECTIVE_FAULTS: Readonly<Record<string, IneffectiveFault>> = {
  partition: { shape: 'one', sabotage: bypassLinks, gate: 'fault-1-cut-off-side' },
  slow: { shape: 'follower', sabotage: bypassLinks, gate: 'fault-1-slowed' },
  reset: { shape: 'one', sabotage: bypassLinks, gate: 'fault-1-connections-reset' },
  noise: { shape: 'all', sabotage: bypassLinks, gate: 'fault-1-connections-disturbed' },
  loss: { shape: 'one', sabotage: bypassLinks, gate: 'fault-1-packets-lost' },
  bandwidth: { shape: 'one', sabotage: bypassLinks, gate: 'fault-1-bandwidth-spent' },
  flap: { shape: 'one', sabotage: bypassLinks, gate: 'fault-1-links-flapped' },
  disconnect: {
    shape: 'all',
    provide: abandonRequests(3),
    sabotage: abandonRequests(0),
    gate: 'fault-1-requests-abandoned',
  },
  duplicate: {
    shape: 'one',
    provide: countMessages,
    sabotage: bypassLinks,
    gate: 'fault-1-messages-duplicated',
  },
  reorder: {
    shape: 'one',
    provide: countMessages,
    sabotage: bypassLinks,
    gate: 'fault-1-messages-reordered',
  },
  kill: { shape: 'one', sabotage: signalWrappers, gate: 'fault-1-new-process' },
  pause: { shape: 'one', sabotage: signalWrappers, gate: 'fault-1-stopped' },
  rolling: { shape: 'stop', sabotage: signalWrappers, gate: 'fault-1-restarted-in-turn' },
  clock: {
    shape: 'one',
    sabotage: (_, { machine: { clocks } }) => ({
      clocks: { ...clocks, shiftClocks: (nodes) => clocks.shiftClocks(nodes, 0) },
    }),
    gate: 'fault-1-clock-jumped',
  },
  cpu: { shape: 'one', sabotage: ignoreLimits, gate: 'fault-1-cpu-throttled' },
  memory: { shape: 'one', sabotage: ignoreLimits, gate: 'fault-1-memory-short' },
  membership: { shape: 'remove', sabotage: pretendAdmin, gate: 'fault-1-members-changed' },
  transfer: { shape: 'to-follower', sabotage: pretendAdmin, gate: 'fault-1-led-by-target' },
  power: missData('power', 'one'),
  'crash-point': missData('crash-point', 'one'),
  disk: missData('disk', 'full'),
  wipe: {
    shape: 'one',
    provide: provideFiles(['wal']),
    sabotage: provideFiles([]),
    gate: 'fault-1-data-deleted',
  },
  damage: {
    shape: 'bit-flip',
    sabotage: (_, { damage }) => ({
      damage: {
        ...damage,
        damage: async (nodes, wanted) => ({
          ...HEALED,
          looks: nodes.map((node) => ({
            type: 'damage',
            node,
            wanted,
            done: null,
            file: null,
            answer: 'served',
          })),
        }),
      },
    }),
    gate: 'fault-1-damage-met',
  },
};

function runWith(
  plan: readonly PlannedFault[],
  changes: readonly (Change | undefined)[],
  changeTarget: (target: Target) => Partial<Target> = () => ({}),
): Promise<FakeRunResult> {
  return runOnFakeStore(plan, (store, clock) => {
    const fake = store.createFakeTarget();
    const target = { ...fake, ...changeTarget(fake) };
    const changed = changes.reduce<Cluster>(
      (cluster, change) => ({ ...cluster, ...change?.(cluster, store) }),
      store.baseCluster(),
    );
    const options = { target, clock, signal: new AbortController().signal };
    const cluster = withRestarts(withAdminOperations(changed, options), options);
    return { target, up: async () => cluster, durationNs: 5 * SECOND };
  });
}

const listFailedGates = ({ gateFailures }: FakeRunResult) => gateFailures.map(({ gate }) => gate);

test('every kind of fault has a test in which it has no effect', () => {
  const covered = [...Object.keys(INEFFECTIVE_FAULTS), ...KINDS_WITHOUT_EVIDENCE];
  expect(covered.toSorted()).toEqual([...nemeses.keys()].toSorted());
});

describe.each(Object.entries(INEFFECTIVE_FAULTS))(
  '%s',
  (kind, { shape, provide, sabotage, gate }) => {
    const planned = planFault(`${kind}:${shape}`, 1, 2, { word: kind });

    test('passes if it has an effect, and fails without one, also in a replay and among other faults', async () => {
      const effective = await runWith([planned], [provide]);
      expect(effective.gateFailures).toEqual([]);
      const { victims = [], value = null } = effective.faults[0] ?? {};
      const resolved = { victims: victims.map(nodeId), leader: undefined, value };
      for (const form of [{}, { resolved }, { lane: 0 }]) {
        const run = await runWith([{ ...planned, ...form }], [provide, sabotage]);
        expect(listFailedGates(run), Object.keys(form).join()).toContain(gate);
      }
    });
  },
);

/** One of ten operations fails, as in a store that aborts conflicting requests. */
function abortSome(target: Target): Partial<Target> {
  let count = 0;
  return {
    connect(...args) {
      const client = target.connect(...args);
      const aborted = { type: 'fail', error: 'conflict' } as const;
      return {
        ...client,
        invoke: async (...call) =>
          ++count % 7 === 0
            ? aborted
            : client.invoke(...call).then(({ servedBy: _servedBy, ...rest }) => rest),
      };
    },
  };
}

test.each([
  ['kill:one', signalWrappers],
  ['pause:one', signalWrappers],
  ['partition:one', bypassLinks],
])('the ordinary failures of a store are no evidence of %s', async (name, sabotage) => {
  const plan = [planFault(name, 1, 2)];
  expect((await runWith(plan, [], abortSome)).gateFailures).toEqual([]);
  expect(listFailedGates(await runWith(plan, [sabotage], abortSome))).toEqual([
    expect.stringMatching(/^fault-1-/),
  ]);
});

test('a scheduled partition of idle links passes only beside one that held traffic', async () => {
  const cut = (at: number): PlannedFault => {
    const value = { groups: [['n5'], ['n1', 'n2', 'n3', 'n4']] };
    const resolved = { victims: [nodeId('n5')], leader: undefined, value };
    return planFault('partition:one', at, 0.5, { resolved });
  };
  const skipFirstCut: Change = (_, { links }) => {
    let [cuts, idle] = [0, false];
    return {
      links: {
        ...links,
        cut: async (some) => ((idle = cuts++ === 0), idle ? HEALED : links.cut(some)),
        traffic: async (link) => ({ ...(await links.traffic(link)), forwardedBytes: 0 }),
      },
    };
  };
  const answersAlone = (target: Target) => ({ ...abortSome(target), answersAlone: true });
  const alone = await runWith([cut(1)], [skipFirstCut], answersAlone);
  expect(listFailedGates(alone)).toEqual(['fault-1-cut-off-side']);
  expect((await runWith([cut(1), cut(3)], [skipFirstCut], answersAlone)).gateFailures).toEqual([]);
});

describe.each(['kill', 'pause'])('a %s of a node without clients', (kind) => {
  const roles = [{ name: 'db', nodes: 1, servesClients: false }, { name: 'app' }];
  const onNode = (node: string, length: number): readonly PlannedFault[] => {
    const resolved = { victims: [nodeId(node)], leader: undefined, value: { nodes: [node] } };
    return [planFault(`${kind}:one`, 1, length, { resolved })];
  };
  const probeBlindly = () => ({ roles, hasLeader: false, probe: async () => ({}) });

  test('is shown by a probe, however short the fault is', async () => {
    const standby = () => ({ roles: roles.toReversed() });
    expect((await runWith(onNode('n5', 0.02), [], standby)).gateFailures).toEqual([]);
    const run = await runWith(onNode('n5', 1), [signalWrappers], standby);
    expect(run.gateFailures).toMatchObject([
      { sentence: expect.stringContaining('expected n5 to stop responding') },
    ]);
  });

  test('is shown by the operations on other nodes, if the probe does not contact it', async () => {
    expect((await runWith(onNode('n1', 1), [], probeBlindly)).gateFailures).toEqual([]);
    expect(
      listFailedGates(await runWith(onNode('n1', 1), [signalWrappers], probeBlindly)),
    ).toHaveLength(1);
  });
});
