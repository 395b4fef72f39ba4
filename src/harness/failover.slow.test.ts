import { expect, test } from 'vitest';
import { rwRegister } from '../../workloads/register.ts';
import { classifyEvents } from '../analysis/anomalies/testing/simulated-run.ts';
import type { Client, Completion } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import type { Target } from '../contracts/target.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { describeUntestedFailover } from '../report/text/faults.ts';
import { isMarkerKey } from './marker-keys.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { SoleWorkloadOptions } from './testing/sole-workload.ts';

interface Flaws {
  /** A new leader refuses all requests for this many seconds. */
  readonly takeover?: number;
  /** A deposed leader serves reads: always, or only until it receives a write. */
  readonly staleReads?: 'always' | 'while-idle';
  /** A deposed leader acknowledges writes, which are then lost. Its reads time out. */
  readonly acknowledgesAlone?: boolean;
  readonly neverFailsOver?: boolean;
  readonly target?: Partial<Target>;
}

const generated = (name: string, at = 1): PlannedFault =>
  planFault(name, at, 0.5, { word: name, untilFailover: true, seed: `${name} ${at}` });

function run(
  plan: readonly PlannedFault[],
  flaws: Flaws,
  change: Partial<SoleWorkloadOptions> = {},
) {
  return runOnFakeStore(plan, (store, clock) => {
    store.blocksElections = flaws.neverFailsOver === true;
    const writes: { term: number; key: unknown; value: unknown }[] = [];
    const electedNs = new Map([[1, -Infinity]]);
    const busyTerms = new Set<number>();
    const connect = (url: string): Client => {
      const node = nodeId(new URL(url).host);
      const client = store.client(node);
      const invoke: Client['invoke'] = async (invocation, deadlineNs) => {
        const { f, key, value } = invocation;
        const { role, term = 0 } = store.status(node) ?? {};
        const newest = Math.max(...store.nodes.map((one) => store.status(one)?.term ?? 0));
        if (!electedNs.has(newest)) electedNs.set(newest, clock.now());
        const respond = async (completion: object) => {
          await clock.sleep(store.latencyNs);
          return completion as Completion;
        };
        const isCutOff = role === 'leader' && store.activePartitionCount > 0;
        if (store.activePartitionCount === 0) busyTerms.clear();
        if (isCutOff && f === 'write') busyTerms.add(term);
        if (isCutOff && term < newest) {
          if (f === 'write' && flaws.acknowledgesAlone) return respond({ type: 'ok', value });
          const old = writes.findLast((one) => one.key === key && one.term <= term);
          const isServed = flaws.staleReads === 'always' || !busyTerms.has(term);
          if (f === 'read' && flaws.staleReads && isServed)
            return respond({ type: 'ok', value: old?.value ?? null });
        }
        const isTakingOver =
          clock.now() < (electedNs.get(newest) ?? 0) + (flaws.takeover ?? 0) * SECOND;
        const isRefused = flaws.target?.needsLeader !== undefined && role !== 'leader';
        if (isTakingOver || isRefused) return respond({ type: 'fail', error: 'not the leader' });
        const completion = await client.invoke(invocation, deadlineNs);
        if (completion.type === 'ok' && f === 'write')
          writes.push({ term: completion.term ?? 0, key, value });
        return completion;
      };
      return { ...client, invoke };
    };
    const target = { ...store.createFakeTarget(), connect, ...flaws.target };
    return { target, workload: rwRegister, durationNs: 6 * SECOND, ...change };
  });
}

async function listAnomalies({ history }: FakeRunResult): Promise<string[]> {
  return (await classifyEvents('register', history)).map(({ kind }) => kind);
}

const lengthOf = ({ faults: [fault] }: FakeRunResult) => Number(fault?.durationNs) / SECOND;
const gatesOf = ({ gateFailures }: FakeRunResult) => gateFailures.map(({ gate }) => gate);

test('a partition lasts until a slow new leader has acknowledged a write that the old one misses', async () => {
  const plan = [generated('partition:leader')];
  const result = await run(plan, { takeover: 6, staleReads: 'always' });
  expect(lengthOf(result)).toBeGreaterThan(6);
  expect(lengthOf(result)).toBeLessThan(8);
  expect(result.faults[0]?.goal).toMatchObject({ oldLeader: 'n1', isReached: true });
  expect(await listAnomalies(result)).not.toEqual([]);

  const correct = await run(plan, { takeover: 6 });
  expect([await listAnomalies(correct), gatesOf(correct)]).toEqual([[], []]);
  expect(correct.passedGates).toContain('failover');
});

test('a run proves nothing if no new leader acknowledges a write within --failover-timeout', async () => {
  const plan = [generated('partition:leader')];
  const result = await run(plan, { takeover: 5 }, { failoverTimeoutNs: SECOND });
  expect(lengthOf(result)).toBeLessThan(4);
  expect(gatesOf(result)).toContain('failover');
});

test('a fault with exact timing keeps its duration, and the run notes the untested failover', async () => {
  const result = await run([planFault('partition:leader', 1, 1, { lane: 0 })], { takeover: 2 });
  expect(lengthOf(result)).toBeCloseTo(1);
  expect(gatesOf(result)).not.toContain('failover');
  expect(describeUntestedFailover(result.faults)).toContain('each fault ended before');
});

test('a killed leader gets no reads, and its fault ends at the first write of the successor', async () => {
  const { faults } = await run([generated('kill:leader')], { takeover: 2 });
  expect(faults[0]?.goal).toMatchObject({ isReached: true, reads: null });
});

test('a store that never fails over is awaited once, gets a note, and fails no failover gate', async () => {
  const plan = [generated('partition:one', 1), generated('partition:one', 3)];
  const result = await run(plan, { neverFailsOver: true, target: { hasLeader: false } });
  expect(gatesOf(result)).not.toContain('failover');
  expect(result.faults[0]?.victims).toEqual(['n1']);
  expect(result.faults[1]?.durationNs).toBeLessThan(3 * SECOND);
  expect(describeUntestedFailover(result.faults)).toContain('no other node took over');
});

test('without a status, faults isolate each node in turn, and so expose a deposed leader', async () => {
  const plan = [1, 2, 3, 4, 5].map((i) => generated('partition:one', 2 * i));
  const unknown = { role: undefined, term: undefined, leader: undefined };
  const probe = async (url: string) => ({ id: url, ...unknown });
  const target = { hasLeader: false, probe } as unknown as Partial<Target>;
  const flaws = { takeover: 2, staleReads: 'always', target } as const;
  const result = await run(plan, flaws, { durationNs: 20 * SECOND });
  expect(result.faults.flatMap(({ victims }) => victims)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
  expect(await listAnomalies(result)).not.toEqual([]);
});

test('every second isolated leader gets only reads, which exposes a bug that one write hides', async () => {
  const flaws = { staleReads: 'while-idle' } as const;
  expect(await listAnomalies(await run([generated('partition:leader')], flaws))).toEqual([]);
  const result = await run(
    [1, 4].map((at) => generated('partition:leader', at)),
    flaws,
  );
  expect(result.faults.map(({ onlyReads }) => onlyReads)).toEqual([undefined, true]);
  expect(await listAnomalies(result)).not.toEqual([]);
});

test('a reserved writer reaches an isolated leader whose other clients all wait for reads', async () => {
  const limits = { operationNs: 5 * SECOND };
  const result = await run(
    [generated('partition:leader')],
    { acknowledgesAlone: true },
    { limits },
  );
  const { startedNs, healedNs } = defined(result.faults[0], 'no fault');
  const lost = result.reserved.filter(
    ({ type, f, node, time }) =>
      type === 'ok' && f === 'write' && node === 'n1' && time > startedNs && time < healedNs,
  );
  expect(lost.length).toBeGreaterThan(0);
  const reads = result.history.filter(({ type, f }) => type === 'ok' && f === 'read');
  for (const { key } of lost) expect(reads.findLast((one) => one.key === key)).toBeDefined();
  expect(await listAnomalies(result)).not.toEqual([]);
});

test('with needsLeader, most operations succeed, and every node gets some', async () => {
  const flaws = { target: { needsLeader: () => true } };
  const { history, statistics } = await run([], flaws);
  const { ok = 0, fail = 0 } = statistics?.operations ?? {};
  expect(fail / (ok + fail)).toBeLessThan(0.06);
  expect(new Set(history.map(({ node }) => node)).size).toBe(5);
});

test('marker keys are written at most twice, before, during and after a fault', async () => {
  const { history, faults } = await run([generated('kill:leader', 2)], {});
  const writes = history.filter((one) => one.type === 'invoke' && one.f === 'write');
  const markers = writes.filter(({ key }) => isMarkerKey(key));
  const counts = Array.from(Map.groupBy(markers, ({ key }) => key).values(), (one) => one.length);
  expect(new Set(counts)).toEqual(new Set([1, 2]));
  const { startedNs, healedNs } = defined(faults[0], 'no fault');
  const phases = markers.map(({ time }) => Number(time > startedNs) + Number(time > healedNs));
  expect(new Set(phases).size).toBe(3);
  expect((await run([], {})).history.some(({ key }) => isMarkerKey(key))).toBe(false);
});

test('with --stop-on-violation, a crash ends the run at once, without a failed sanity check', async () => {
  const result = await runOnFakeStore([generated('partition:one', 5)], (store, clock) => {
    void clock.sleep(2 * SECOND).then(() => store.crash(nodeId('n2')));
    return { stopOnViolation: true, progressTimeoutNs: 30 * SECOND };
  });
  expect(result.endedEarly).toMatchObject({ type: 'crash', node: 'n2' });
  expect(result.history.at(-1)?.time).toBeLessThan(3 * SECOND);
  expect(result.gateFailures).toEqual([]);
});

test.each([
  [Infinity, false],
  [1, true],
])(
  'if a shard returns after %d s, a scheduled fault sees a failover: %s',
  async (seconds, isSeen) => {
    const plan = [planFault('partition:one', 1, 0.2, { lane: 0, untilFailover: true })];
    const { faults } = await runOnFakeStore(plan, (store, clock) => {
      let cutNs = Infinity;
      const invoke: Client['invoke'] = async ({ key = '', value }) => {
        cutNs = store.activePartitionCount > 0 ? Math.min(cutNs, clock.now()) : Infinity;
        const isBlocked =
          Number(key.at(-1)) % 2 === 0 &&
          cutNs <= clock.now() &&
          clock.now() < cutNs + seconds * SECOND;
        await clock.sleep(store.latencyNs);
        return isBlocked ? { type: 'fail', error: 'no shard' } : { type: 'ok', value };
      };
      const connect = (url: string) => ({ ...store.client(nodeId(new URL(url).host)), invoke });
      const probe = async (url: string) => ({ id: url });
      const target = { ...store.createFakeTarget(), connect, probe, hasLeader: false } as Target;
      return { target, workload: rwRegister, durationNs: 6 * SECOND };
    });
    const { isReached, firstWriteNs, writes } = faults[0]?.goal ?? {};
    expect(writes).toBeGreaterThan(0);
    expect([isReached, firstWriteNs && Math.round(firstWriteNs / SECOND)]).toEqual([
      isSeen,
      isSeen ? 1 : null,
    ]);
  },
);
