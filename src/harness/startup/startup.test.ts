import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import { register } from '../../../workloads/register.ts';
import type { Completion } from '../../contracts/client.ts';
import type { Cluster, LinkTraffic } from '../../contracts/cluster.ts';
import { type Link, nodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { createRunDir } from '../../results/run-dir.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { IDLE_RUN_HOOKS } from '../testing/idle-hooks.ts';
import { executeSoleWorkload } from '../testing/sole-workload.ts';
import { type FailedStart, notSettledError } from './errors.ts';

const [CLIENT_PORT, PEER_PORT] = [7001, 7101];
const PARTITION = { kind: 'partition', shape: 'one', atNs: SECOND, durationNs: SECOND, seed: '1' };

interface Setup {
  readonly target?: (working: Target, seconds: () => number, store: FakeStore) => Partial<Target>;
  /** The ports on which every node listens. */
  readonly ports?: readonly number[];
  readonly traffic?: (link: Link, seconds: number) => Partial<LinkTraffic>;
  readonly plan?: readonly PlannedFault[];
}

/** Runs a user's three-node store in simulated time, and returns the result or the error. */
async function run({ target, ports = [CLIENT_PORT, PEER_PORT], traffic, plan = [] }: Setup) {
  const resultsDir = mkdtempSync(join(tmpdir(), 'gong-startup-'));
  onTestFinished(() => rmSync(resultsDir, { recursive: true }));
  const clock = new SimulatedClock();
  const seconds = (): number => clock.now() / SECOND;
  const store = new FakeStore(clock, 3);
  store.latencyNs = SECOND / 5;
  const working = store.createFakeTarget();
  const listening = ports.map((port) => ({ host: '127.0.0.1', port, isReachable: true }));
  const cluster: Cluster = {
    ...store.cluster(),
    hasLinkProxies: true,
    links: {
      ...store.links,
      traffic: async (link) => {
        return {
          ...(await store.links.traffic(link)),
          connections: 1,
          ...traffic?.(link, seconds()),
        };
      },
    },
    readSockets: async () => ({ clientPort: CLIENT_PORT, peerPort: PEER_PORT, listening }),
  };
  const running = executeSoleWorkload({
    ...IDLE_RUN_HOOKS,
    seed: '1',
    target: { ...working, ...target?.(working, seconds, store) },
    checksSetup: true,
    settings: {},
    readMode: 'linearizable',
    up: async () => cluster,
    workload: register,
    load: { concurrency: 6, keyOps: 200, values: undefined, ratePerSecond: undefined },
    nemeses,
    plan,
    durationNs: 7 * SECOND,
    limits: { settleNs: 30 * SECOND },
    paths: await createRunDir({ resultsDir, suite: 'run', seed: '1', startedAt: new Date(0) }),
    clock,
    signal: new AbortController().signal,
  });
  return clock.drive(running).then(
    ({ faults }) => ({ faults, error: undefined, seconds: seconds() }),
    (error: unknown) => ({ faults: [], error, seconds: seconds() }),
  );
}

const mistake = (what: RegExp) => ({
  kind: 'usage',
  code: 'GONG-E037',
  message: expect.stringMatching(what),
});

/** Returns a target whose writes have this result until the given time. */
function failingWrites(
  completion: Completion,
  untilSeconds = Infinity,
  functions = ['write'],
): Setup['target'] & {} {
  return (working, seconds) => ({
    connect(url, options) {
      const client = working.connect(url, options);
      return {
        ...client,
        invoke: async (invocation, deadlineNs) => {
          if (!functions.includes(invocation.f) || seconds() >= untilSeconds)
            return client.invoke(invocation, deadlineNs);
          await client.invoke({ ...invocation, f: 'read', value: null }, deadlineNs);
          return completion;
        },
      };
    },
  });
}

const unavailable = failingWrites({ type: 'info', error: 'status 503' }, Infinity, [
  'write',
  'cas',
]);

describe('an evident mistake ends a run within seconds', () => {
  test.each<[string, Setup, RegExp]>([
    [
      'an invalid probe result',
      { target: () => ({ probe: async () => ({ failure: 'wrong role', isMistake: true }) }) },
      /probe of n1/,
    ],
    [
      'a closed peer port',
      {
        target: () => ({ probe: async () => ({ role: 'candidate', term: 1 }) }),
        ports: [CLIENT_PORT],
      },
      /nothing listens on n1's peer port 7101/,
    ],
    [
      'a rejected request',
      { target: failingWrites({ type: 'info', error: 'status 405' }) },
      /every write operation fails/,
    ],
    [
      'a request that is rejected before the first fault',
      {
        target: failingWrites({ type: 'info', error: 'status 405' }),
        plan: [{ ...PARTITION, atNs: 2 * SECOND }],
      },
      /every write operation fails/,
    ],
    [
      'a closed peer port of a store without a leader',
      { target: unavailable, ports: [CLIENT_PORT], plan: [PARTITION] },
      /nothing listens on n1's peer port 7101/,
    ],
    ['unused links', { traffic: () => ({ connections: 0 }), plan: [PARTITION] }, /bypass/],
  ])('%s', async (_, setup, what) => {
    const { error, seconds } = await run(setup);
    expect(error).toMatchObject(mistake(what));
    expect(seconds).toBeLessThan(8);
  });
});

describe('a run continues', () => {
  const readyAfter =
    (limit: number, failure: object | undefined, members = {}): Setup['target'] & {} =>
    (working, seconds) => ({
      probe: async (url, ns) => (seconds() < limit ? failure : working.probe(url, ns)),
      ...members,
    });

  test.each<[string, Setup]>([
    ['after a slow start', { target: readyAfter(25, undefined) }],
    ['after a brief wrong probe', { target: readyAfter(4, { failure: '404', isMistake: true }) }],
    [
      'after a wrong probe within the declared time to start',
      { target: readyAfter(20, { failure: '404', isMistake: true }, { startNsMax: 30 * SECOND }) },
    ],
    ['if writes are unavailable', { target: unavailable }],
    ['if dying nodes have closed all ports', { target: unavailable, ports: [] }],
    [
      'if restarted nodes have not yet opened their peer ports',
      {
        target: unavailable,
        ports: [CLIENT_PORT],
        plan: [{ ...PARTITION, kind: 'kill', shape: 'all', atNs: 3 * SECOND }],
      },
    ],
    ['if a write succeeds', { target: failingWrites({ type: 'fail', error: 'status 404' }, 3) }],
    ['with unused links if no fault needs them', { traffic: () => ({ connections: 0 }) }],
  ])('%s', async (_, setup) => {
    expect((await run(setup)).error).toBeUndefined();
  });
});

test('errors of a store that recovers slowly from a fault are no mistake', async () => {
  const refused: Completion = { type: 'fail', error: 'connect ECONNREFUSED 127.0.0.1:7001' };
  const plan = [{ ...PARTITION, atNs: 0, durationNs: SECOND / 10 }];
  const { error, faults } = await run({ target: failingWrites(refused, 6), plan });
  expect(error).toBeUndefined();
  expect(faults).toHaveLength(1);
});

test.each([
  [1, undefined],
  [2, undefined],
  [3, expect.objectContaining({ code: 'GONG-E033' })],
])('a new cluster that needs %i restarts gets at most two', async (needed, expected) => {
  const pids = new Set();
  const { error } = await run({
    target: (working, _, store) => ({
      async probe(url, ns) {
        const pid = store.processes.pid(nodeId('n1'));
        if (pid !== undefined) pids.add(pid);
        const stuck = { failure: 'no peers', needsRestart: true, isTimeout: true };
        return pids.size > needed ? working.probe(url, ns) : stuck;
      },
    }),
  });
  expect(error).toEqual(expected);
  expect(pids.size).toBe(Math.min(needed, 2) + 1);
});

test('a node that never listens gets its whole time, and the error names its ports', async () => {
  const { error, seconds } = await run({
    target: () => ({ probe: async () => undefined }),
    ports: [PEER_PORT],
  });
  expect(error).toMatchObject(mistake(/nothing listens on n1's client port 7001/));
  expect(error).toMatchObject({ why: expect.stringContaining('only on 127.0.0.1:7101') });
  expect(seconds).toBeGreaterThanOrEqual(30);
});

test('probes that time out are an infrastructure error, because the machine may be busy', async () => {
  const { error } = await run({
    target: () => ({ probe: async () => ({ failure: 'no response', isTimeout: true }) }),
  });
  expect(error).toMatchObject({ kind: 'infrastructure', code: 'GONG-E033' });
});

test.each([
  ['raft', 'the default target; for any other store, pass --target'],
  ['mine', "that the target's probe sends the right request"],
])('the error for silent running nodes of %s quotes the probe and advises', (name, advice) => {
  const start = {
    cluster: { nodes: [nodeId('n1')] },
    observer: { status: () => undefined, lastProbeFailure: () => ({ failure: 'ECONNREFUSED' }) },
    target: { name },
  } as unknown as FailedStart;
  expect(notSettledError(start, 15 * SECOND)).toMatchObject({
    why: 'no node responded; n1: ECONNREFUSED',
    fix: expect.stringContaining(advice),
  });
});

test('a node that exits before its first response fails the start, even if its probes succeed', async () => {
  let hasExited = false;
  const { error } = await run({
    target: (_working, _seconds, store) => ({
      async probe() {
        if (!hasExited) store.crash(nodeId('n2'));
        hasExited = true;
        return {};
      },
      hasLeader: false,
    }),
  });
  expect(error).toMatchObject({ kind: 'usage', code: 'GONG-E033' });
});

test('the bootstrap step repeats until it succeeds or the time to start is over', async () => {
  let calls = 0;
  const bootstrap = async () => (++calls < 3 ? { failure: 'refused' } : undefined);
  expect((await run({ target: () => ({ bootstrap }) })).error).toBeUndefined();
  expect(calls).toBe(3);
  const { error } = await run({ target: () => ({ bootstrap: async () => ({ failure: 'no' }) }) });
  expect(error).toMatchObject({ ...mistake(/bootstrap/), why: 'no' });
});

test.each(['1', '2', '3', '4'])(
  'a one-way partition with seed %s cuts links that carry traffic if only n1 dials',
  async (seed) => {
    const { faults } = await run({
      traffic: ({ from }, seconds) => ({ forwardedBytes: from === 'n1' ? seconds : 0 }),
      plan: [{ ...PARTITION, shape: 'one-way', seed }],
    });
    const [fault] = faults;
    const links =
      fault?.outcome === 'injected'
        ? nemeses.get('partition')?.links?.({ value: fault.value, victims: [], leader: undefined })
        : [];
    expect(links?.some(({ from }) => from === 'n1')).toBe(true);
  },
);

test.each(['1', '2', '3', '4'])(
  'a bridge partition with seed %s cuts a link of a leader that the target does not report',
  async (seed) => {
    const { faults } = await run({
      target: () => ({ hasLeader: false }),
      traffic: ({ from }, seconds) => ({ forwardedBytes: from === 'n1' ? seconds : 0 }),
      plan: [{ ...PARTITION, shape: 'bridge', seed }],
    });
    expect(faults).toMatchObject([{ victims: expect.arrayContaining(['n1']) }]);
  },
);
