import { expect, test } from 'vitest';
import type { Completion } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { VictimOperationCounts } from '../../contracts/fault-record.ts';
import { VictimOperationCounter } from './victim-operations.ts';

const ok = (servedBy: string): Completion => ({ type: 'ok', value: null, servedBy });
const info: Completion = { type: 'info', error: 'timeout' };

/** Counts one operation on n1 during a fault that hits n1 from 1,000 ms on. */
function countOneOperation(operation: {
  readonly healedMs?: number;
  readonly invokedMs: number;
  readonly completedMs: number;
  readonly completion: Completion;
}): Partial<VictimOperationCounts> {
  const { healedMs = 2_000, invokedMs, completedMs, completion } = operation;
  const windows = new VictimOperationCounter();
  windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 1_000 * MILLISECOND });
  // As in a run, the heal is known only to operations that complete after it.
  if (completedMs >= healedMs) windows.faultHealed(0, healedMs * MILLISECOND);
  windows.record({
    process: 0,
    node: nodeId('n1'),
    invocation: { f: 'read', value: null },
    intendedNs: invokedMs * MILLISECOND,
    invokedNs: invokedMs * MILLISECOND,
    completedNs: completedMs * MILLISECOND,
    completion,
  });
  const counts = Object.entries(windows.counts(0).victims).filter(([, count]) => count !== 0);
  return Object.fromEntries(counts);
}

test('a response from across a partition counts as leaked before the heal and as delayed after it', () => {
  const sent = { invokedMs: 1_100, completedMs: 1_110 };
  expect(countOneOperation({ ...sent, completion: ok('n2') })).toEqual({
    ok: 1,
    servedElsewhere: 1,
    leaked: 1,
    answered: 1,
  });
  expect(countOneOperation({ ...sent, completion: ok('n1') })).toEqual({ ok: 1, answered: 1 });
  expect(countOneOperation({ ...sent, completedMs: 2_010, completion: ok('n2') })).toEqual({
    ok: 1,
    servedElsewhere: 1,
    delayed: 1,
  });
});

test('an operation sent just before the heal does not count as delayed', () => {
  const late = { invokedMs: 1_999, completedMs: 2_010, completion: ok('n2') };
  expect(countOneOperation(late)).toEqual({ ok: 1, servedElsewhere: 1 });
});

test('an operation sent before the fault counts as delayed when it had to wait for the heal', () => {
  const early = { invokedMs: 995, completion: ok('n2') };
  expect(countOneOperation({ ...early, completedMs: 1_010 })).toEqual({});
  expect(countOneOperation({ ...early, completedMs: 2_010 })).toEqual({ delayed: 1 });
  expect(countOneOperation({ ...early, healedMs: 1_040, completedMs: 1_050 })).toEqual({
    delayed: 1,
  });
});

test('an operation sent before the fault that gets no response counts once, as delayed', () => {
  expect(countOneOperation({ invokedMs: 995, completedMs: 1_900, completion: info })).toEqual({
    delayed: 1,
  });
  expect(countOneOperation({ invokedMs: 995, completedMs: 1_005, completion: info })).toEqual({});
  expect(countOneOperation({ invokedMs: 1_000, completedMs: 1_900, completion: info })).toEqual({
    info: 1,
  });
});

test('a response from a node that is still reachable does not count as leaked', () => {
  const counts = (reaches: (from: string, to: string) => boolean) => {
    const windows = new VictimOperationCounter();
    windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 0, reaches });
    windows.record({ ...operation('n1', 10, 20), completion: ok('n2') });
    return windows.counts(0).victims;
  };
  expect(counts(() => true)).toMatchObject({ servedElsewhere: 1, leaked: 0 });
  expect(counts(() => false)).toMatchObject({ servedElsewhere: 1, leaked: 1 });
});

const operation = (node: string, invokedNs: number, completedNs: number) => ({
  process: 0,
  node: nodeId(node),
  invocation: { f: 'read', value: null },
  intendedNs: invokedNs,
  invokedNs,
  completedNs,
  completion: ok(node),
});

test.each([
  [false, 700, 1],
  [true, 700, 0],
  [true, 400, 1],
])(
  'if a victim has acknowledged a write (%s), a wait from %i until the heal at 1000 counts %i times',
  (isWrite, invokedNs, delayed) => {
    const windows = new VictimOperationCounter();
    windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 0 });
    windows.record(operation('n1', 10, 20), isWrite);
    windows.faultHealed(0, 1_000);
    windows.record(operation('n1', invokedNs, 1_010), true);
    expect(windows.counts(0).victims).toMatchObject({ written: Number(isWrite), delayed });
  },
);

test('an operation counts as slowed when it spent at least the added delay within the fault', () => {
  const windows = new VictimOperationCounter();
  windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 100, delayNs: 50 });
  windows.record(operation('n1', 90, 149));
  windows.record(operation('n1', 100, 149));
  windows.record(operation('n2', 100, 300));
  expect(windows.counts(0).victims.slowed).toBe(0);
  windows.record(operation('n1', 90, 150));
  windows.faultHealed(0, 200);
  windows.record(operation('n1', 160, 300));
  expect(windows.counts(0).victims.slowed).toBe(1);
  windows.record(operation('n1', 150, 300));
  expect(windows.counts(0).victims.slowed).toBe(2);
});

test('operations on non-victim nodes are counted while the fault is active', () => {
  const windows = new VictimOperationCounter();
  windows.record(operation('n2', 10, 20));
  windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 100 });
  windows.record(operation('n2', 10, 99));
  expect(windows.counts(0).others).toBe(0);
  windows.record(operation('n2', 10, 100));
  windows.faultHealed(0, 200);
  windows.record(operation('n2', 199, 300));
  windows.record(operation('n2', 200, 300));
  expect(windows.counts(0).others).toBe(2);
  expect(windows.counts(0).contactedNodes).toEqual(['n2']);
});

test('a new fault does not stop the counting for an earlier one that is still healing', () => {
  const windows = new VictimOperationCounter();
  windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 100 });
  windows.faultStarted(1, { victims: [nodeId('n2')], startedNs: 150 });
  windows.faultHealed(1, 160);
  windows.record(operation('n1', 170, 180));
  windows.faultHealed(0, 200);
  windows.record(operation('n1', 190, 210));
  windows.record(operation('n1', 200, 210));
  expect([windows.counts(0).victims.ok, windows.counts(1).victims.ok]).toEqual([2, 0]);
});

test('the interim counts treat an operation in flight as if the fault healed now', () => {
  const windows = new VictimOperationCounter();
  const early = operation('n1', 90, 0);
  const [late, other] = [operation('n1', 150, 0), operation('n2', 170, 0)];
  for (const one of [early, late, other]) windows.markOperationInFlight(one);
  windows.faultStarted(0, { victims: [nodeId('n1')], startedNs: 100, delayNs: 60 });
  const soFar = (nowNs: number) => windows.projectCountsIfHealedNow(0, nowNs);
  // An operation is delayed once it has waited for a quarter of the fault. At 160, `late` has not.
  expect(soFar(160)).toMatchObject({ victims: { ok: 1, delayed: 1, slowed: 1 }, others: 0 });
  expect(soFar(220)).toMatchObject({ victims: { ok: 1, delayed: 2, slowed: 2 }, others: 1 });
  expect(soFar(220).victims).toMatchObject({ answered: 0, leaked: 0 });
  expect([soFar(160).contactedNodes, soFar(220).contactedNodes]).toEqual([['n1'], ['n1', 'n2']]);
  for (const one of [early, late, other]) windows.clearInFlightOperation(one);
  expect(soFar(220)).toMatchObject({
    victims: { ok: 0, delayed: 0 },
    others: 0,
    contactedNodes: [],
  });
  expect(windows.counts(0).victims).toMatchObject({ ok: 0, delayed: 0, slowed: 0 });
});

test.each([
  { earlierMs: [400, 400, 3_000], tookMs: 420, slowed: 0, delayed: 0 },
  { earlierMs: [400, 400, 3_000], tookMs: 520, slowed: 1, delayed: 0 },
  { earlierMs: [400, 400, 3_000], tookMs: 700, slowed: 1, delayed: 1 },
  { earlierMs: [], tookMs: 280, slowed: 0, delayed: 0 },
])(
  'with round-trip times, only the excess latency is evidence: %j',
  ({ earlierMs, tookMs, ...expected }) => {
    const node = nodeId('n1');
    const links = [{ from: node, to: nodeId('n2'), roundTripNs: 200 * MILLISECOND }];
    const counter = new VictimOperationCounter({ links, description: '' });
    const record = (endMs: number, lengthMs: number): void => {
      const [invokedNs, completedNs] = [(endMs - lengthMs) * MILLISECOND, endMs * MILLISECOND];
      const times = { intendedNs: invokedNs, invokedNs, completedNs };
      counter.record({
        process: 0,
        node,
        invocation: { f: 'read', value: null },
        ...times,
        completion: ok('n1'),
      });
    };
    for (const ms of earlierMs) record(4_000, ms);
    counter.faultStarted(0, { victims: [node], startedNs: 5e9, delayNs: 100 * MILLISECOND });
    counter.faultHealed(0, 7e9);
    record(7_010, tookMs);
    expect(counter.counts(0).victims).toMatchObject(expected);
  },
);
