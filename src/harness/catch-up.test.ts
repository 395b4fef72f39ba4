import { describe, expect, test } from 'vitest';
import { deriveAllowance } from '../contracts/allowance.ts';
import type { Client, Completion, Invocation } from '../contracts/client.ts';
import type { Clock } from '../contracts/clock.ts';
import type { Target } from '../contracts/target.ts';
import { rwRegister } from '../../workloads/register.ts';
import { visibility } from '../../workloads/visibility.ts';
import { measureRunStaleness } from '../analysis/staleness/files/run-staleness.ts';
import { evaluateStaleness } from '../analysis/thresholds/staleness-threshold.ts';
import { parseThreshold } from '../analysis/thresholds/threshold.ts';
import { assert, defined } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { Manifest } from '../results/manifest.ts';
import { executeOnFakeStore } from './testing/fake-run.ts';
import type { FakeData, Session } from './testing/fake-data.ts';
import { checkProbeWrites } from './gates/probe-writes.ts';
import type { SoleWorkloadOptions } from './testing/sole-workload.ts';

type Replay = NonNullable<Session['replay']>;

const lagBy =
  (lagNs: number): Replay =>
  (nowNs) =>
    nowNs - lagNs;
const stopAt =
  (stopNs: number): Replay =>
  (nowNs) =>
    Math.min(nowNs, stopNs);

const CURRENT = [lagBy(0)];
const REGISTERS = {
  workload: rwRegister,
  seeksOverlap: true,
  load: {
    concurrency: 6,
    keyOps: 20,
    values: undefined,
    ratePerSecond: 200,
    outlivesLag: 'always',
  },
} as const;

/** What the endpoints do besides lagging. */
interface Quirks {
  /** Returns true for an acknowledged write that the store discards. */
  readonly dropsWrite?: (nowNs: number) => boolean;
  /** Returns true for a write that takes effect without an acknowledgment. */
  readonly losesResponse?: (nowNs: number) => boolean;
  readonly isDown?: (node: string, nowNs: number) => boolean;
  /** Returns the endpoint that serves a read in place of `node`, and how the read gets there. */
  readonly passesOnRead?: (
    node: string,
    nowNs: number,
  ) => { readonly servedBy: string; readonly isRedirected?: true } | undefined;
  readonly reportsRoles?: boolean;
}

/**
 * Offers the store as a primary with replicas. The first endpoint accepts the writes.
 *
 * @param endpoints - the servers behind each endpoint, which get its connections in turn
 * @param onRequest - also called for each probe and connection
 */
function offerReplicas(
  data: FakeData,
  clock: Clock,
  endpoints: readonly (readonly Replay[])[],
  quirks: Quirks,
  onRequest: (node: string, key?: string) => void,
): Target {
  const serversOf = (node: string): readonly Replay[] => endpoints[Number(node.slice(1)) - 1] ?? [];
  const serve = async (
    node: string,
    own: Replay | undefined,
    invocation: Invocation,
  ): Promise<Completion> => {
    const [nowNs, isWrite] = [clock.now(), invocation.f === 'write'];
    if (quirks.isDown?.(node, nowNs)) return { type: 'fail', error: 'the node is down' };
    if (isWrite && node !== 'n1') return { type: 'fail', error: 'the node is read-only' };
    if (isWrite && quirks.dropsWrite?.(nowNs)) return { type: 'ok', value: invocation.value };
    const passed = isWrite ? undefined : quirks.passesOnRead?.(node, nowNs);
    const replay = passed ? serversOf(passed.servedBy)[0] : own;
    const completion = await data.serve(
      { model: 'register', position: Infinity, replay },
      invocation,
    );
    return isWrite && quirks.losesResponse?.(nowNs)
      ? { type: 'info', error: 'timeout' }
      : { ...completion, ...passed };
  };
  let connections = 0;
  return {
    name: 'lagging',
    readModes: ['any'],
    functions: ['read', 'write'],
    promises: () => ({ consistency: 'weaker', note: 'replicas lag' }),
    resolveSettings: (settings) => settings,
    async probe(node) {
      onRequest(node);
      if (quirks.reportsRoles === false) return {};
      return node === 'n1' ? { role: 'leader' } : { role: 'follower', isReadOnly: true };
    },
    connect(node): Client {
      const replay = serversOf(node)[connections++ % serversOf(node).length];
      onRequest(node);
      return {
        async invoke(invocation) {
          onRequest(node, invocation.key);
          await clock.sleep(MILLISECOND);
          const completion = await serve(node, replay, invocation);
          await clock.sleep(MILLISECOND);
          return completion;
        },
        [Symbol.asyncDispose]: async () => {},
      };
    },
  };
}

/** Runs the probe for ten seconds, unless `options` has another workload. */
async function run(
  endpoints: readonly (readonly Replay[])[],
  options: Partial<SoleWorkloadOptions> = {},
  quirks: Quirks = {},
) {
  const nodes = endpoints.length;
  const requests: { node: string; key: string | undefined }[] = [];
  const { results, paths } = await executeOnFakeStore([], (store, clock) => {
    return {
      target: offerReplicas(store.data, clock, endpoints, quirks, (node, key) =>
        requests.push({ node, key }),
      ),
      up: async () => ({
        nodes: store.nodes.slice(0, nodes),
        url: (node) => node,
        onUnexpectedExit: () => {},
        [Symbol.asyncDispose]: async () => {},
      }),
      workload: visibility,
      load: {
        keyOps: 200,
        values: undefined,
        ratePerSecond: undefined,
        concurrency: defined(visibility.polling, 'no polling').countClients(nodes, 10),
        polling: { nodes, writesPerSecond: 10 },
      },
      allowance: deriveAllowance({ hasWeakReads: true, permissions: [] }),
      limits: { catchUpNs: 15 * SECOND },
      ...options,
    };
  });
  const result = defined(results[0], 'the workload has no result');
  const manifest = { model: 'register', config: {}, readsNeedLeader: false } as Manifest;
  const report = defined(await measureRunStaleness(paths, manifest), 'nothing was measured');
  const judge = (text: string): string => {
    const parsed = parseThreshold(text, []);
    assert(parsed.ok && parsed.threshold.metric.type === 'staleness', 'the threshold is malformed');
    const { kept, isUnproven } = evaluateStaleness(
      parsed.threshold,
      parsed.threshold.metric,
      report,
    );
    return kept ? 'passed' : isUnproven ? 'unproven' : 'broken';
  };
  return { ...result, report, judge, requests };
}

describe('the probe', () => {
  test('measures the lag of each replica within its resolution', async () => {
    const lagsNs = [0, 100 * MILLISECOND, 1.234 * SECOND, 12 * SECOND];
    const { report, gateFailures, judge } = await run(lagsNs.map((ns) => [lagBy(ns)]));
    expect(gateFailures).toEqual([]);
    expect(report.visibility.map(({ role }) => role)).toEqual([
      'primary',
      'replica',
      'replica',
      'replica',
    ]);
    for (const [
      i,
      { p50Ns, maxNs, atLeast, resolutionNs, neverVisible },
    ] of report.visibility.entries()) {
      // A request takes 1 ms each way.
      const trueNs = Math.max(0, (lagsNs[i] ?? 0) - 2 * MILLISECOND);
      expect(atLeast.maxNs).toBeLessThanOrEqual(trueNs);
      expect(p50Ns).toBeGreaterThanOrEqual(trueNs);
      expect(maxNs).toBeLessThan(trueNs + 30 * MILLISECOND);
      expect(resolutionNs).toBeLessThan(30 * MILLISECOND);
      expect(neverVisible).toBe(0);
    }
    expect(report.guarantees.readYourWrites).toMatchObject({ tested: 100, broken: 100 });
    expect(report.guarantees.monotonicReads.broken).toBeGreaterThan(0);
    expect(['13s', '11.998s', '11s'].map((limit) => judge(`visibility(p99) < ${limit}`))).toEqual([
      'passed',
      'unproven',
      'broken',
    ]);
  });

  test.each([
    [2, 1],
    [9, 0],
  ])('with no acknowledgment after %i s, fails %i sanity checks', async (seconds, count) => {
    const { statistics } = await run(
      [CURRENT, CURRENT],
      {},
      {
        losesResponse: (ns) => ns > seconds * SECOND,
      },
    );
    expect(checkProbeWrites(defined(statistics, 'no statistics'), 10 * SECOND)).toHaveLength(count);
  });

  test('uses one key, and sends each endpoint fewer than 200 requests per second', async () => {
    const { requests } = await run([CURRENT, [lagBy(SECOND)]]);
    expect(new Set(requests.flatMap(({ key }) => key ?? [])).size).toBe(1);
    for (const { length } of Map.groupBy(requests, ({ node }) => node).values())
      expect(length / 10).toBeLessThan(130);
  });

  test('writes to the first node of a store without roles', async () => {
    const { statistics } = await run([CURRENT, CURRENT], {}, { reportsRoles: false });
    expect(statistics?.operations).toMatchObject({ fail: 0, info: 0 });
  });

  test('reports the slowest of the replicas behind one endpoint', async () => {
    const { report } = await run([[lagBy(0), lagBy(300 * MILLISECOND), lagBy(2 * SECOND)]], {
      replicasBehind: ['n1'],
    });
    expect((report.visibility[0]?.p50Ns ?? 0) / SECOND).toBeCloseTo(2, 1);
    expect(report.behind).toEqual([]);
    expect(report.guarantees.readYourWrites.broken).toBeGreaterThan(30);
  });

  test('finds a stopped replica that serves one request in fifty', async () => {
    let requests = 0;
    const balanced = (ns: number): number =>
      ++requests % 50 === 0 ? Math.min(ns, 8 * SECOND) : ns;
    const { report, judge } = await run([CURRENT, [balanced]]);
    expect(report.behind).toMatchObject([{ node: 'n2' }]);
    expect(judge('visibility(max) < 15s')).toBe('broken');
  });

  test.each([0, 5])('proves no limit for a replica that is down after %i s', async (seconds) => {
    const { report, judge } = await run(
      [CURRENT, [lagBy(100 * MILLISECOND)]],
      {},
      {
        isDown: (node, ns) => node === 'n2' && ns >= seconds * SECOND,
      },
    );
    expect(report.visibility[1]?.unobserved).toBeGreaterThan(40);
    expect([judge('visibility(max) < 3s'), judge('visibility(p99) < 3s')]).toEqual([
      'unproven',
      'unproven',
    ]);
  });

  test.each([
    ['leader', [stopAt(0)], 'n1'],
    ['follower', [lagBy(100 * MILLISECOND)], 'n2'],
  ] as const)('--read-from %s judges only the nodes that it reads', async (readFrom, n2, read) => {
    const { report, judge } = await run([CURRENT, n2], { readFrom });
    expect(report.visibility.map(({ node }) => node)).toEqual([read]);
    expect([judge('visibility(max) < 1s'), judge('staleness(max) < 1s')]).toEqual([
      'passed',
      'passed',
    ]);
  });
});

describe.each([
  ['the probe', {}],
  ['rotating keys', REGISTERS],
])('with %s', (_, options) => {
  test.each([
    ['before the run', [stopAt(0)]],
    ['in the last second', [stopAt(9.5 * SECOND)]],
    ['behind a load balancer', [lagBy(0), lagBy(0), stopAt(9.5 * SECOND)]],
  ])('a replica that stops %s breaks every limit', async (__, replica) => {
    const { report, judge, hasMissingWrites } = await run([CURRENT, replica], options);
    expect(report.behind).toMatchObject([{ node: 'n2' }]);
    expect(report.visibility[1]).toMatchObject({
      maxNs: null,
      neverVisible: expect.toSatisfy((n) => n > 0),
    });
    expect([hasMissingWrites, report.missingWrites]).toEqual([false, []]);
    for (const limit of [
      'staleness(max) < 15s',
      'staleness(p50) < 15s',
      'visibility(max) < 15s',
      'versions(max) < 9999',
    ])
      expect([limit, judge(limit)]).toEqual([limit, 'broken']);
    expect(judge('staleness(max) < 1h')).toBe('unproven');
  });

  test('the median age is the lag', async () => {
    const { report, judge } = await run([CURRENT, [lagBy(2 * SECOND)]], options);
    expect((report.rows[2]?.p50Ns ?? 0) / SECOND).toBeCloseTo(2, 0);
    expect(judge('staleness(max) < 3s')).toBe('passed');
  });

  test('the fresh reads of other nodes do not hide the median age of a replica', async () => {
    const { report, judge } = await run([CURRENT, CURRENT, [lagBy(2 * SECOND)]], options);
    expect(report.rows[0]?.p50Ns).toBe(0);
    expect([judge('staleness(p50) < 1s'), judge('staleness(p50) < 3s')]).toEqual([
      'broken',
      'passed',
    ]);
  });

  test.each([
    [stopAt(7 * SECOND), 'broken'],
    [lagBy(2 * SECOND), 'passed'],
  ])('a replica must also catch up with writes that timed out (%#)', async (replica, expected) => {
    const { judge } = await run([CURRENT, [replica]], options, {
      losesResponse: (ns) => ns > 6.9 * SECOND,
    });
    expect(judge('staleness(max) < 15s')).toBe(expected);
  });

  test('a store that is behind as a whole has not lost its writes', async () => {
    const { report, catchUp, gateFailures, judge } = await run([[lagBy(60 * SECOND)]], options, {
      reportsRoles: false,
    });
    expect(catchUp).toMatchObject({ behind: ['n1'], isStoreBehind: true });
    expect([report.missingWrites, gateFailures]).toEqual([[], []]);
    expect(judge('staleness(max) < 15s')).toBe('broken');
  });

  test('writes that the primary lacks are lost', async () => {
    const { report } = await run([CURRENT, CURRENT], options, {
      dropsWrite: (ns) => ns > 9 * SECOND,
    });
    expect(report.missingWrites).toMatchObject([{ kind: 'lost' }]);
  });
});

test('writes are lost if a store without roles returns later ones', async () => {
  const { report } = await run([CURRENT], REGISTERS, {
    reportsRoles: false,
    dropsWrite: (ns) => ns > 2 * SECOND && ns < 8 * SECOND,
  });
  expect(report.missingWrites).toMatchObject([{ kind: 'lost' }]);
});

describe('without a wait after the load', () => {
  const plain = { ...REGISTERS, limits: {} };

  test.each([
    ['has never advanced', [stopAt(0)], 'unproven'],
    ['has stopped', [(ns: number) => Math.min(ns - 50 * MILLISECOND, 9 * SECOND)], 'unproven'],
    ['has a stopped replica behind it', [lagBy(0), stopAt(6 * SECOND)], 'unproven'],
    ['lags by 3 s', [lagBy(3 * SECOND)], 'passed'],
    [
      'has recovered',
      [(ns: number) => (ns < 7 * SECOND ? Math.min(ns, 2 * SECOND) : ns)],
      'passed',
    ],
  ])('the limit on a node that %s', async (_, replica, expected) => {
    const { judge } = await run([CURRENT, replica], plain);
    expect(judge('staleness(max) < 30s')).toBe(expected);
  });

  test('keys that a node has not read after their last write prove no visibility', async () => {
    const { judge } = await run([CURRENT, [lagBy(50 * MILLISECOND)]], plain);
    expect(judge('visibility(max) < 1s')).toBe('unproven');
  });

  test('writes avoid a read-only node, and their clients read from it', async () => {
    const { statistics, report } = await run([CURRENT, [lagBy(SECOND)]], plain);
    expect(statistics?.operations.fail).toBe(0);
    expect(report.guarantees.readYourWrites.broken).toBeGreaterThan(0);
    // No client changes the node from which it reads.
    expect(report.guarantees.monotonicReads.tested).toBe(0);
  });

  test('read your writes is not exercised if the writers read only from the primary', async () => {
    const { report } = await run([CURRENT, [lagBy(SECOND)]], plain, { reportsRoles: false });
    expect(report.guarantees.readYourWrites).toEqual({ tested: 0, broken: 0, undecided: null });
  });

  test('--read-from needs only the roles of the nodes', async () => {
    const options = { ...plain, readFrom: 'follower' } as const;
    const { report } = await run([CURRENT, CURRENT], options);
    expect(report.rows[2]?.reads).toBeGreaterThan(5 * (report.rows[1]?.reads ?? 0));
    await expect(run([CURRENT, CURRENT], options, { reportsRoles: false })).rejects.toMatchObject({
      code: 'GONG-E166',
    });
  });
});

describe('a replica that passes its reads on', () => {
  const LIMITS = ['visibility(max) < 1s', 'staleness(max) < 1s', 'versions(max) <= 0'];
  const REDIRECT_TO_N1 = { servedBy: 'n1', isRedirected: true } as const;

  test('proves no limit if it redirects them', async () => {
    const { report, judge } = await run(
      [CURRENT, [stopAt(0)]],
      {},
      {
        passesOnRead: (node) => (node === 'n2' ? REDIRECT_TO_N1 : undefined),
      },
    );
    expect(LIMITS.map(judge)).toEqual(['unproven', 'unproven', 'unproven']);
    expect(report.visibility[1]).toMatchObject({
      node: 'n2',
      writes: 0,
      maxNs: null,
      atLeast: { maxNs: null },
    });
  });

  test('meets the limits if it forwards them', async () => {
    const { judge } = await run(
      [CURRENT, [stopAt(0)]],
      {},
      {
        passesOnRead: (node) => (node === 'n2' ? { servedBy: 'n1' } : undefined),
      },
    );
    expect(LIMITS.map(judge)).toEqual(['passed', 'passed', 'passed']);
  });

  test('is not blamed for the stalled node to which it redirects them', async () => {
    const { catchUp, report, judge } = await run(
      [CURRENT, CURRENT, [stopAt(SECOND)]],
      {},
      {
        passesOnRead: (node) =>
          node === 'n2' ? { servedBy: 'n3', isRedirected: true } : undefined,
      },
    );
    expect(catchUp?.behind).toEqual(['n3']);
    expect(report.behind.map(({ node }) => node)).toEqual(['n3']);
    expect(LIMITS.map(judge)).toEqual(['broken', 'broken', 'broken']);
  });

  test('is not awaited if it redirects them after its last stale read', async () => {
    const { catchUp, judge } = await run(
      [CURRENT, [lagBy(SECOND / 2)]],
      {},
      {
        passesOnRead: (node, ns) => (node === 'n2' && ns > 5 * SECOND ? REDIRECT_TO_N1 : undefined),
      },
    );
    expect(catchUp?.behind).toEqual([]);
    expect(LIMITS.slice(0, 2).map(judge)).toEqual(['unproven', 'passed']);
  });
});
