import { expect, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import { pause } from '../../nemesis/pause.ts';
import { queue } from '../../workloads/queue.ts';
import type { InjectedFault } from '../contracts/evidence.ts';
import type { NodeFiles } from '../contracts/cluster.ts';
import { type NodeId, nodeId } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { SECOND } from '../lib/duration.ts';
import { planFault as planned, runOnFakeStore as run } from './testing/fake-run.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';

const inLanes = (...plan: PlannedFault[]) => plan.map((fault, lane) => ({ lane, ...fault }));

const seconds = (ns: number | undefined) => Math.round((10 * (ns ?? NaN)) / SECOND) / 10;
const spanOf = ({ atNs, durationNs }: InjectedFault) => [seconds(atNs), seconds(atNs + durationNs)];

test('faults overlap as planned, heal in another order, and leave a healthy cluster', async () => {
  const { faults, gateFailures, store } = await run(
    inLanes(planned('partition:one', 1, 5), planned('kill:one', 2, 2), planned('kill:all', 3, 2)),
  );
  expect(faults.map(spanOf)).toEqual([
    [1, 6],
    [2, 4],
    [3, 5],
  ]);
  expect(faults.map(({ overlapped }) => overlapped)).toEqual([true, true, true]);
  expect([gateFailures, store.downNodes, store.activePartitionCount]).toEqual([[], [], 0]);
});

test('a fault waits for its lane and for a conflicting fault', async () => {
  const { faults } = await run(
    inLanes(
      planned('kill:one', 1, 2),
      planned('partition:one', 2, 1, { lane: 0 }),
      planned('cpu:one', 2, 1),
    ),
  );
  expect(faults.map(({ atNs }) => seconds(atNs))).toEqual([1, 3, 3]);
});

test('a fault on an election hits the new leader, and starts anyway if none is elected', async () => {
  const { faults } = await run(
    inLanes(
      planned('kill:leader', 1, 3),
      planned('pause:leader', 1.05, 1, { on: 'election' }),
      planned('kill:one', 6, 1, { on: 'election', waitNs: SECOND }),
    ),
  );
  const [first, second, third] = faults;
  expect(second?.victims).toEqual([first?.election?.node]);
  expect((second?.startedNs ?? NaN) - (first?.election?.atNs ?? NaN)).toBeLessThan(SECOND / 10);
  expect(seconds(third?.atNs)).toBe(7);
});

test('a fault on a catch-up starts when a killed node responds again', async () => {
  const { faults } = await run(
    inLanes(planned('kill:follower', 1, 2), planned('kill:leader', 2, 1, { on: 'catch-up' })),
  );
  expect(faults[1]?.atNs).toBeGreaterThanOrEqual(3 * SECOND);
  expect(faults[1]?.atNs).toBeLessThan(3.2 * SECOND);
});

test('a fault on a write starts at the next acknowledgement, and starts anyway without one', async () => {
  const { faults, history } = await run(
    inLanes(
      planned('kill:all', 1.01, 3, { on: 'write' }),
      planned('partition:one', 2, 1, { on: 'write', waitNs: SECOND }),
    ),
  );
  const acknowledged = history.filter(({ type, f }) => type === 'ok' && f !== 'read');
  expect(acknowledged.map(({ time }) => time)).toContain(faults[0]?.startedNs);
  expect(faults.map(({ atNs }) => seconds(atNs))).toEqual([1, 3]);
});

test('a kind of which no overlapping fault had an effect fails a gate', async () => {
  const idle = { ...pause, inject: async () => new AsyncDisposableStack() };
  const { gateFailures } = await run(
    inLanes(planned('kill:follower', 1, 2), planned('pause:all', 2, 2), planned('pause:all', 5, 2)),
    () => ({ nemeses: new Map([...nemeses, ['pause', idle]]) }),
  );
  expect(gateFailures.map(({ gate }) => gate)).toEqual(['fault-2-stopped']);
});

test('an optional fault without an effect fails no gate, and passes none', async () => {
  const idle = { ...pause, inject: async () => new AsyncDisposableStack() };
  const { gateFailures, passedGates } = await run(
    inLanes(planned('kill:follower', 1, 2), planned('pause:all', 5, 2, { isOptional: true })),
    () => ({ nemeses: new Map([...nemeses, ['pause', idle]]) }),
  );
  expect([gateFailures, passedGates.filter((gate) => gate.startsWith('fault-2'))]).toEqual([
    [],
    [],
  ]);
});

test('reserved readers read on every node under a fault, outside the statistics', async () => {
  const finished = new Map<string, number>();
  const markKeyFinished = (key: string, line: number) => void finished.set(key, line);
  const judge = { ...IDLE_RUN_HOOKS.judge, markKeyFinished };
  const load = { concurrency: 10, keyOps: 5, values: undefined, ratePerSecond: 50 };
  const {
    reserved,
    history,
    faults,
    statistics,
    load: started,
  } = await run([planned('partition:leader', 2, 2)], () => ({ judge, load }));
  const invoked = reserved.filter(({ type, f }) => type === 'invoke' && f === 'read');
  expect(new Set(invoked.map(({ node }) => node)).size).toBe(5);
  expect(invoked[0]?.time).toBeGreaterThanOrEqual(faults[0]?.startedNs ?? NaN);
  expect(invoked.at(-1)?.time).toBeLessThanOrEqual((faults[0]?.healedNs ?? NaN) + 2 * SECOND);
  expect(statistics?.counts).toMatchObject({ started: expect.closeTo(500, -1.5) });
  expect(started?.startedPerSecond).toBeCloseTo(50, -0.5);
  expect(finished.size).toBeGreaterThan(0);
  expect(history.filter(({ key, index }) => index >= (finished.get(key) ?? Infinity))).toEqual([]);
});

test('reserved readers follow --read-from, and are absent without faults or reads', async () => {
  const fault = [planned('pause:follower', 2, 2)];
  const fromLeader = await run(fault, () => ({ readFrom: 'leader' }));
  const reads = fromLeader.reserved.filter(({ f }) => f === 'read');
  expect(new Set(reads.map(({ node }) => node))).toEqual(new Set(['n1']));
  expect((await run([])).reserved).toEqual([]);
  expect((await run(fault, () => ({ workload: queue }))).reserved).toEqual([]);
});

test('a store that elects no leader in a healthy majority is reported, and its fault is held', async () => {
  const { findings, faults, gateFailures } = await run(
    inLanes(planned('kill:leader', 1, 2)),
    (store) => {
      store.blocksElections = true;
      return { progressTimeoutNs: 6 * SECOND };
    },
  );
  expect(findings).toMatchObject([{ check: 'no-progress', severity: 'stall' }]);
  expect(faults[0]?.durationNs).toBeGreaterThanOrEqual(6 * SECOND);
  expect(gateFailures).toEqual([]);
});

test('a store that stops serving after the last heal is reported, however long the timeout', async () => {
  const { findings } = await run(inLanes(planned('kill:follower', 1, 7)), (store, clock) => {
    const target = store.createFakeTarget();
    const connect: typeof target.connect = (url, options) => {
      const client = target.connect(url, options);
      return {
        ...client,
        invoke: async (invocation, deadlineNs) =>
          clock.now() > 8.2 * SECOND && invocation.f !== 'read'
            ? { type: 'fail', error: 'no leader' }
            : client.invoke(invocation, deadlineNs),
      };
    };
    return { target: { ...target, connect }, progressTimeoutNs: 30 * SECOND };
  });
  expect(findings).toMatchObject([{ sentence: expect.stringMatching(/^no write /) }]);
});

test('a wipe empties a follower, and fails a gate if it had no files or stays behind', async () => {
  for (const gate of [undefined, 'fault-1-data-deleted', 'fault-1-data-restored']) {
    const isStarved = gate === 'fault-1-data-restored';
    const wiped: string[] = [];
    const { gateFailures, faults } = await run(
      inLanes(planned('wipe:one', 1, 1), planned('kill:leader', 1.5, 1)),
      (store) => {
        const open = async (node: NodeId) =>
          Object.assign(new AsyncDisposableStack(), {
            list: async () => (gate === 'fault-1-data-deleted' ? [] : [{ path: 'log', bytes: 1 }]),
            async removeAll() {
              wiped.push(node);
              if (isStarved) store.starved.add(node);
            },
          }) as unknown as NodeFiles;
        return { up: async () => ({ ...store.cluster(), files: { open } }) };
      },
    );
    expect(wiped).toEqual([expect.not.stringMatching('n1')]);
    expect(faults[1]?.outcome).toBe(isStarved ? 'skipped' : 'injected');
    expect(gateFailures[0]?.gate).toBe(gate);
  }
});

test('a healthy node that never catches up is reported', async () => {
  const { findings } = await run([], (store) => {
    store.starved.add(nodeId('n3'));
    return { progressTimeoutNs: 4 * SECOND };
  });
  expect(findings).toMatchObject([{ severity: 'stall', sentence: expect.stringMatching(/^n3 /) }]);
});

test.each(['kill:majority', 'pause:all', 'partition:majority', 'kill:leader', 'partition:leader'])(
  'a long %s is no stall of a correct store',
  async (name) => {
    const options = { progressTimeoutNs: 4 * SECOND };
    expect((await run(inLanes(planned(name, 1, 7)), () => options)).findings).toEqual([]);
  },
);

test('a decreased term of a former leader ends a run that stops on a violation', async () => {
  const { findings, endedEarly } = await run([], (store, clock) => {
    const target = store.createFakeTarget();
    const isReset = (url: string) => url.endsWith(nodeId('n1')) && clock.now() > 3 * SECOND;
    const probe: typeof target.probe = async (url, ns) =>
      isReset(url) ? { id: 'n1', role: 'follower', term: 0 } : target.probe(url, ns);
    return { target: { ...target, protocol: 'raft', probe }, stopOnViolation: true };
  });
  expect(findings).toMatchObject([{ check: 'term-decreased', severity: 'violation' }]);
  expect(endedEarly?.type).toBe('violation');
});

test.each([{ role: 'candidate' as const }, { term: 9, leader: undefined }])(
  'a fault that waits for a candidacy hits a node that reports %o, the given time later',
  async (change) => {
    const fault = planned('partition:one', 1, 1, { on: 'candidacy', afterNs: SECOND / 2 });
    const { faults } = await run(inLanes(fault), (store, clock) => {
      const target = store.createFakeTarget();
      const probe: typeof target.probe = async (url, timeoutNs) => {
        const status = await target.probe(url, timeoutNs);
        const isCandidate =
          url.endsWith('n4') && clock.now() >= 3 * SECOND && clock.now() < 3.2 * SECOND;
        return status && isCandidate ? { ...status, ...change } : status;
      };
      return { target: { ...target, probe } };
    });
    expect([faults[0]?.victims, seconds(faults[0]?.startedNs)]).toEqual([['n4'], 3.5]);
    expect(faults[0]?.hitCandidate).toBe(true);
  },
);

test.each(['candidate', 'follower'] as const)(
  'a fault that waits for a vote hits a campaigning %s when another node enters its term',
  async (role) => {
    const fault = planned('partition:one', 1, 1, { on: 'vote' });
    const { faults } = await run(inLanes(fault), (store, clock) => {
      const target = store.createFakeTarget();
      const probe: typeof target.probe = async (url, timeoutNs) => {
        const status = await target.probe(url, timeoutNs);
        const now = clock.now() / SECOND;
        const voter = { ...status, term: 9, leader: undefined };
        if (url.endsWith('n4') && now >= 3 && now < 4) return { ...voter, role };
        return url.endsWith('n3') && now >= 3.5 && now < 4 ? voter : status;
      };
      return { target: { ...target, probe } };
    });
    expect([faults[0]?.victims, seconds(faults[0]?.startedNs)]).toEqual([['n4'], 3.5]);
    expect(faults[0]?.hitCandidate).toBe(true);
  },
);

test('a round starts after the earlier rounds, keeps its distances, and is skipped if too late', async () => {
  const { faults, gateFailures } = await run(
    inLanes(
      planned('kill:one', 1, 1, { afterNs: 3 * SECOND }),
      planned('partition:one', 3, 2, { round: 1, latestNs: 7 * SECOND }),
      planned('kill:one', 4, 0.5, { round: 1, latestNs: 7 * SECOND }),
      planned('pause:one', 6, 1, { round: 2, latestNs: 7 * SECOND }),
    ),
  );
  const [first, second, third] = faults.map(({ atNs }) => seconds(atNs));
  expect(first).toBe(4);
  expect(second).toBeGreaterThanOrEqual(6);
  expect(Number(third) - Number(second)).toBeCloseTo(1);
  expect(faults.filter(({ outcome }) => outcome === 'injected')).toHaveLength(3);
  expect(gateFailures).toEqual([]);
});

test('a node that misses every probe but serves its clients is not reported as silent', async () => {
  const checks: string[] = [];
  await run([], (store, clock) => {
    const target = store.createFakeTarget();
    const probe: typeof target.probe = async (url, ...rest) =>
      url.includes('n5') && clock.now() > 2 * SECOND ? undefined : target.probe(url, ...rest);
    return {
      target: { ...target, probe },
      durationNs: 8 * SECOND,
      progressTimeoutNs: 2 * SECOND,
      limits: { settleNs: 3 * SECOND, settleAgainNs: 3 * SECOND },
      onFinding: ({ check }) => void checks.push(check),
    };
  });
  expect(checks).toEqual([]);
});

/** @param describe - returns the status of every node at a time */
function runOverloadedStore(describe: (nowNs: number) => object) {
  return run([], (store, clock) => {
    let freeNs = 0;
    const target = store.createFakeTarget();
    const connect: typeof target.connect = (url, options) => {
      const client = target.connect(url, options);
      return {
        ...client,
        async invoke(invocation, deadlineNs) {
          // The store serves 60 requests per second.
          freeNs = Math.max(freeNs, clock.now()) + SECOND / 60;
          const waitNs = freeNs - clock.now();
          await clock.sleep(Math.min(waitNs, deadlineNs));
          return waitNs < 0.9 * deadlineNs
            ? client.invoke(invocation, deadlineNs)
            : { type: 'info', error: 'timeout' };
        },
      };
    };
    const probe: typeof target.probe = async () => describe(clock.now());
    return {
      target: { ...target, connect, probe, hasLeader: false },
      load: { concurrency: 60, keyOps: 20, values: undefined, ratePerSecond: 100 },
      limits: { operationNs: SECOND / 2 },
      durationNs: 30 * SECOND,
      progressTimeoutNs: 10 * SECOND,
    };
  });
}

test('a store that works through the requests of clients that gave up is not reported as stalled', async () => {
  const { findings, history } = await runOverloadedStore(() => ({}));
  expect(history.filter(({ type }) => type !== 'ok' && type !== 'invoke').length).toBeGreaterThan(
    99,
  );
  expect(findings).toEqual([]);
});

test('an overloaded store recovers although it commits many entries within each client timeout', async () => {
  const { findings, history } = await runOverloadedStore((nowNs) => ({
    commitIndex: Math.floor((400 * nowNs) / SECOND),
  }));
  const late = history.filter(({ time }) => time > 15 * SECOND && time < 30 * SECOND);
  expect(late.filter(({ type }) => type === 'ok').length).toBeGreaterThan(10);
  expect(findings).toEqual([]);
});

test('an optional fault is skipped if a conflicting one has long delayed it', async () => {
  const { faults, gateFailures } = await run(
    inLanes(
      planned('kill:one', 1, 6),
      planned('cpu:one', 2, 1, { isOptional: true }),
      planned('cpu:one', 6, 1, { isOptional: true }),
    ),
  );
  expect(faults.map(({ outcome }) => outcome)).toEqual(['injected', 'skipped', 'injected']);
  expect(gateFailures).toEqual([]);
});
