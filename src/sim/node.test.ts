import { describe, expect, test } from 'vitest';
import { nodeId as name } from '../contracts/names.ts';
import { InvariantError } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { makeRandom } from '../lib/prng.ts';
import { PAPER_RULES } from '../raft/core/rules.ts';
import { flipWalBits } from './disk/flip.ts';
import type { CrashPoint } from './faults/crash-points.ts';
import type { PortCall } from './node-ports.ts';
import { makeStopRecorder } from './testing/stop-recorder.ts';
import {
  SMALL_SEGMENT_PROFILE,
  startTestCluster,
  type TestCluster,
} from './testing/small-cluster.ts';

const n1 = name('n1');

/** Writes a value through the given node and returns the completion. */
async function write({ cluster, play }: TestCluster, value: number, node = n1) {
  const client = cluster.connect(node);
  return play(() => client.invoke({ f: 'write', key: 'k', value }, 3 * SECOND));
}

async function read({ cluster, play }: TestCluster, node = n1) {
  const client = cluster.connect(node);
  return play(() => client.invoke({ f: 'read', key: 'k', value: null }, 3 * SECOND));
}

function armCrash(small: TestCluster, point: Partial<CrashPoint>): { count: number } {
  const deaths = { count: 0 };
  small.cluster.node('n1').armCrashPoint({
    call: 'any',
    nth: 1,
    moment: 'before',
    how: 'kill',
    onCrash: () => void (deaths.count += 1),
    ...point,
  });
  return deaths;
}

describe('a node that crashes at a port call', () => {
  // The calls that a running node makes repeatedly. Recovery calls are tested below.
  const whileRunning: readonly PortCall[] = [
    'Disk.append',
    'Disk.sync',
    'Network.send',
    'Scheduler.wakeAt',
    'Scheduler.soon',
  ];
  const cases = whileRunning.flatMap((call) =>
    (['before', 'after'] as const).flatMap((moment) =>
      (['kill', 'power-failure'] as const).map((how) => ({ call, moment, how })),
    ),
  );

  test.for(cases)(
    'stops immediately on $how $moment $call and works after a restart',
    async (one) => {
      const stopRecorder = makeStopRecorder();
      const small = startTestCluster({ seed: 'crash', observers: [stopRecorder] });
      await small.pass(SECOND);
      expect(await write(small, 1)).toMatchObject({ type: 'ok' });
      const deaths = armCrash(small, { ...one, nth: 3 });
      for (let value = 2; deaths.count === 0; value++) await write(small, value);
      expect(small.cluster.node('n1').state).toBe(one.how === 'kill' ? 'down' : 'off');
      expect(small.count('crashed-at-port')).toBe(1);
      expect(stopRecorder.stops).toMatchObject([{ incarnation: { node: 'n1', number: 1 } }]);
      await small.pass(2 * SECOND);
      expect(small.cluster.node('n1').pid).toBeUndefined();
      small.cluster.node('n1').start();
      await small.pass(2 * SECOND);
      expect(await write(small, 100)).toMatchObject({ type: 'ok' });
      expect(await read(small)).toMatchObject({ type: 'ok', value: 100 });
      expect(stopRecorder.stops).toHaveLength(1);
      expect(stopRecorder.strayEvents).toEqual([]);
    },
  );

  test.for([
    { call: 'Disk.list', nth: 1 },
    { call: 'Disk.read', nth: 1 },
    { call: 'Disk.append', nth: 1 },
    { call: 'Disk.sync', nth: 2 },
    { call: 'Disk.rename', nth: 1 },
    { call: 'Disk.syncDirectory', nth: 1 },
    { call: 'Scheduler.soon', nth: 1 },
    { call: 'Scheduler.wakeAt', nth: 1 },
    { call: 'any', nth: 5 },
  ] as const)(
    'keeps its data after crashing repeatedly at $call during recovery',
    async ({ call, nth }) => {
      for (const moment of ['before', 'after'] as const) {
        const small = startTestCluster({ seed: 'recovery' });
        await small.pass(SECOND);
        await write(small, 1);
        small.cluster.node('n1').stop({ type: 'killed' });
        for (let time = 1; time <= 3; time++) {
          const deaths = armCrash(small, { call, moment, nth });
          small.cluster.node('n1').start();
          await small.pass(2 * SECOND);
          expect(deaths.count).toBe(1);
          expect(small.cluster.node('n1').state).toBe('down');
        }
        small.cluster.node('n1').start();
        await small.pass(2 * SECOND);
        expect(await read(small)).toMatchObject({ type: 'ok', value: 1 });
      }
    },
  );

  test.for([
    { call: 'Disk.append' },
    { call: 'Disk.sync' },
    { call: 'Disk.syncDirectory' },
  ] as const)(
    'recovers from a kill or power failure at $call during its first start',
    async ({ call }) => {
      for (const moment of ['before', 'after'] as const) {
        for (const how of ['kill', 'power-failure'] as const) {
          const small = startTestCluster({ seed: 'first', size: 1 });
          const deaths = armCrash(small, { call, moment, how });
          await small.pass(SECOND);
          expect(deaths.count).toBe(1);
          for (let time = 2; time <= 3; time++) {
            // With an existing log, recovery may not reach this call.
            armCrash(small, { call, moment, how });
            small.cluster.node('n1').start();
            await small.pass(SECOND);
          }
          small.cluster.node('n1').start();
          await small.pass(SECOND);
          expect(await write(small, 1)).toMatchObject({ type: 'ok' });
        }
      }
    },
  );

  test('keeps its data after crashing while it removes the files of an interrupted recovery', async () => {
    for (const moment of ['before', 'after'] as const) {
      const small = startTestCluster({ seed: 'leftover' });
      await small.pass(SECOND);
      await write(small, 1);
      small.cluster.node('n1').stop({ type: 'killed' });
      for (const call of ['Disk.rename', 'Disk.remove'] as const) {
        const deaths = armCrash(small, {
          call,
          moment: call === 'Disk.rename' ? 'before' : moment,
        });
        small.cluster.node('n1').start();
        await small.pass(SECOND);
        expect(deaths.count).toBe(1);
      }
      small.cluster.node('n1').start();
      await small.pass(2 * SECOND);
      expect(await read(small)).toMatchObject({ type: 'ok', value: 1 });
    }
  });

  test('sends a message only if it crashed after the send call', async () => {
    const sentAfterDeath = async (moment: 'before' | 'after'): Promise<number> => {
      const small = startTestCluster({ seed: 'sends', size: 2 });
      await small.pass(SECOND);
      const { control } = small.cluster.network;
      const link = { from: name('n1'), to: name('n2') };
      await small.play(() => control.cut([link]));
      const before = (await control.traffic(link)).heldBytes;
      armCrash(small, { call: 'Network.send', moment });
      await small.pass(2 * SECOND);
      return (await control.traffic(link)).heldBytes - before;
    };
    // The cut link holds either nothing or only the message of the fatal call.
    const bytes = await sentAfterDeath('after');
    expect(await sentAfterDeath('before')).toBe(0);
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(200);
  });

  test('stores the appended bytes only if it crashed after the append call', async () => {
    const bytesOf = async (moment: 'before' | 'after'): Promise<number[]> => {
      const small = startTestCluster({ seed: 'bytes', size: 1 });
      await small.pass(SECOND);
      await write(small, 1);
      const sizes = async (): Promise<number> => {
        const handle = small.cluster.node('n1').disk.attachNewProcess();
        return small.play(async () => {
          let sum = 0;
          for (const file of await handle.list()) sum += (await handle.read(file)).length;
          return sum;
        });
      };
      // Attaching to the disk detaches the process, so each case uses a separate run.
      const deaths = armCrash(small, { call: 'Disk.append', moment });
      await write(small, 2);
      return [deaths.count, await sizes()];
    };
    const [before, after] = [await bytesOf('before'), await bytesOf('after')];
    expect([before[0], after[0]]).toEqual([1, 1]);
    expect(after[1]).toBeGreaterThan(before[1] ?? 0);
  });
});

test('a request is indeterminate if its node dies, and fails if the node is already down', async () => {
  const small = startTestCluster({ seed: 'clients' });
  await small.pass(SECOND);
  const client = small.cluster.connect(n1);
  armCrash(small, { call: 'Disk.append' });
  const [lost] = await small.play(() =>
    Promise.all([
      client.invoke({ f: 'write', key: 'k', value: 1 }, 3 * SECOND),
      small.cluster.connect(name('n2')).invoke({ f: 'write', key: 'l', value: 1 }, 3 * SECOND),
    ]),
  );
  expect(lost).toEqual({ type: 'info', error: 'the connection was lost' });
  expect(await write(small, 2)).toEqual({ type: 'fail', error: 'nobody listens' });
});

test("a request to a machine without power times out at the client's deadline", async () => {
  const small = startTestCluster({ seed: 'dark' });
  await small.pass(SECOND);
  small.cluster.node('n1').stop({ type: 'power-failure' });
  const sentAtNs = small.sim.now();
  expect(await write(small, 1)).toEqual({ type: 'info', error: 'no answer in time' });
  expect(small.sim.now() - sentAtNs).toBe(3 * SECOND);
});

test('clients reach every node during a partition', async () => {
  const small = startTestCluster({ seed: 'reach' });
  await small.pass(SECOND);
  const { nodes, links } = small.cluster;
  const all = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  await small.play(() => links.cut(all));
  for (const node of nodes) {
    const stale = await small.play(
      () =>
        new Promise((resolve) => {
          const request = { type: 'read', key: 'k', consistency: 'stale' } as const;
          small.cluster.node(node).submitRequest(request, (reply) => {
            small.sim.requestMicrotaskDrain();
            resolve(reply);
          });
        }),
    );
    expect(stale).toMatchObject({ type: 'ok', servedBy: node });
  }
});

test('a paused node takes no steps, and on resume handles queued messages before its timers', async () => {
  const steps: { node: string; inputs: string[] }[] = [];
  const small = startTestCluster({
    seed: 'pause',
    observers: [
      {
        onRaftStep: ({ node }, inputs) =>
          void steps.push({ node, inputs: inputs.map(({ type }) => type) }),
      },
    ],
  });
  await small.pass(SECOND);
  const follower = small.cluster.nodes.find((node) => String(node) !== small.cluster.leader) ?? n1;
  const term = small.cluster.node(follower).status()?.term;
  small.cluster.node(follower).pause();
  steps.splice(0);
  await small.pass(5 * SECOND);
  expect(steps.filter(({ node }) => node === follower)).toEqual([]);
  expect(small.cluster.node(follower).pid).toBe(1);
  small.cluster.node(follower).resume();
  await small.pass(20 * MILLISECOND);
  const first = steps.find(({ node }) => node === follower)?.inputs ?? [];
  // Five seconds of heartbeats come first, then the overdue timer.
  expect(first.filter((type) => type === 'message').length).toBeGreaterThan(20);
  expect(first.indexOf('tick')).toBe(first.length - 1);
  await small.pass(SECOND);
  expect(small.cluster.node(follower).status()).toMatchObject({ role: 'follower', term });
});

test('a paused node acknowledges a write only after it resumes and sees the fsync complete', async () => {
  const small = startTestCluster({ seed: 'stopped disk', size: 1 });
  await small.pass(SECOND);
  const slowly = { minNs: 100 * MILLISECOND, maxNs: 100 * MILLISECOND };
  small.cluster.node(n1).disk.addLatency(slowly);
  const client = small.cluster.connect(n1);
  const writing = client.invoke({ f: 'write', key: 'k', value: 1 }, 10 * SECOND);
  let isDone = false;
  void writing.then(() => (isDone = true));
  // The request has arrived, its batch is written, and the fsync is in progress.
  await small.pass(20 * MILLISECOND);
  small.cluster.node(n1).pause();
  await small.pass(3 * SECOND);
  expect(isDone).toBe(false);
  small.cluster.node(n1).resume();
  expect(await small.play(() => writing)).toMatchObject({ type: 'ok' });
});

test('a request to a paused node times out but still takes effect after the node resumes', async () => {
  const small = startTestCluster({ seed: 'waits', size: 1 });
  await small.pass(SECOND);
  small.cluster.node(n1).pause();
  expect(await write(small, 1)).toEqual({ type: 'info', error: 'no answer in time' });
  small.cluster.node(n1).resume();
  await small.pass(SECOND);
  expect(await read(small), 'the timed-out write took effect').toMatchObject({
    type: 'ok',
    value: 1,
  });
});

test('a node that is killed while paused restarts unpaused', async () => {
  const small = startTestCluster({ seed: 'kill paused' });
  await small.pass(SECOND);
  const node = small.cluster.node(n1);
  node.pause();
  node.stop({ type: 'killed' });
  node.start();
  await small.pass(SECOND);
  expect([node.pid, node.isServing]).toEqual([2, true]);
});

test('a node whose fsync fails exits and is restarted automatically', async () => {
  const stopRecorder = makeStopRecorder();
  const exits: unknown[] = [];
  const small = startTestCluster({ seed: 'failing', observers: [stopRecorder] });
  small.cluster.onUnexpectedExit((exit) => exits.push(exit));
  await small.pass(SECOND);
  small.cluster.node(n1).disk.failNextSync();
  await write(small, 1);
  await small.pass(3 * SECOND);
  expect(stopRecorder.stops).toMatchObject([
    { incarnation: { node: 'n1' }, stop: { type: 'failed' } },
  ]);
  expect(exits).toEqual([{ node: 'n1', code: 74, signal: null }]);
  expect(small.cluster.node(n1)).toMatchObject({ pid: 2, isServing: true });
});

test('killing a failed node cancels its automatic restart', async () => {
  const small = startTestCluster({ seed: 'kill failed' });
  await small.pass(SECOND);
  small.cluster.node(n1).disk.failNextSync();
  await write(small, 1);
  expect(small.cluster.node(n1).state).toBe('down');
  small.cluster.node(n1).stop({ type: 'killed' });
  await small.pass(5 * SECOND);
  expect(small.cluster.node(n1).state).toBe('down');
  small.cluster.node(n1).start();
  await small.pass(SECOND);
  expect(small.cluster.node(n1).isServing).toBe(true);
});

test('a node that throws an invariant error is reported as failed with that error', async () => {
  const stopRecorder = makeStopRecorder();
  let isBroken = false;
  const small = startTestCluster({
    seed: 'bug',
    size: 1,
    observers: [stopRecorder],
    rules: {
      mayServeRead(...given) {
        if (isBroken) throw new InvariantError('a planted bug');
        return PAPER_RULES.mayServeRead(...given);
      },
    },
  });
  await small.pass(SECOND);
  isBroken = true;
  expect(await read(small)).toMatchObject({ type: 'info' });
  const [end] = stopRecorder.stops;
  expect(end?.stop).toEqual({ type: 'failed', error: new InvariantError('a planted bug') });
});

test('a node with a corrupted log refuses to start on every attempt', async () => {
  const stopRecorder = makeStopRecorder();
  const small = startTestCluster({ seed: 'refusing', observers: [stopRecorder] });
  await small.pass(SECOND);
  for (let value = 1; value <= 20; value++) await write(small, value);
  expect(flipWalBits(small.cluster.node(n1).disk, makeRandom('flip'), 1)).toHaveLength(1);
  small.cluster.node(n1).stop({ type: 'killed' });
  small.cluster.node(n1).start();
  await small.pass(5 * SECOND);
  expect(small.cluster.node(n1).state).toBe('down');
  expect(stopRecorder.stops.map(({ stop }) => stop.type)).toEqual(['killed', 'refused']);
  small.cluster.node(n1).start();
  await small.pass(SECOND);
  expect(small.cluster.node(n1).state).toBe('down');
});

test('a single node without fsync acknowledges a write immediately', async () => {
  const profile = { node: { ...SMALL_SEGMENT_PROFILE.node, fsync: { mode: 'never' } as const } };
  const small = startTestCluster({ size: 1, profile });
  await small.pass(SECOND);
  const sentNs = small.sim.now();
  expect(await write(small, 1)).toMatchObject({ type: 'ok' });
  expect(small.sim.now() - sentNs).toBeLessThan(50 * MILLISECOND);
});
