import { nodeId } from '../../../contracts/names.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Client, Completion } from '../../../contracts/client.ts';
import type { Clock } from '../../../contracts/clock.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { systemClock } from '../../../harness/system-clock.ts';
import { generateClientLoad, performInvocations } from './client-load.ts';
import { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';

const READ = { f: 'read', key: 'k', value: null };
const NODES = [nodeId('n1')];
const OK: Completion = { type: 'ok', value: null };

function clientThat(invoke: () => Promise<Completion>): () => Client {
  return () => ({ invoke, [Symbol.asyncDispose]: async () => {} });
}

/**
 * Measures for 1 s after a lead-in of 100 ms, in simulated time. The store takes 4 ms for an operation,
 * and responds to none during its stall.
 */
async function simulate(options: {
  readonly ratePerSecond?: number;
  readonly stallMs?: readonly [from: number, to: number];
  readonly completion?: Completion;
}) {
  const { ratePerSecond, stallMs: [from, to] = [0, 0], completion = OK } = options;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const clock: Clock = systemClock();
  let received = 0;
  const invoke: Client['invoke'] = async (_, deadlineNs) => {
    received += 1;
    const nowMs = clock.now() / MILLISECOND;
    const waitNs = (4 + (nowMs >= from && nowMs < to ? to - nowMs : 0)) * MILLISECOND;
    await clock.sleep(Math.min(waitNs, deadlineNs));
    return waitNs > deadlineNs ? { type: 'fail', error: 'no answer in time' } : completion;
  };
  const load = generateClientLoad({
    clock,
    connect: () => ({ invoke, [Symbol.asyncDispose]: async () => {} }),
    nodes: NODES,
    connections: 2,
    ratePerSecond,
    draw: () => READ,
    leadInMs: 100,
    measuredMs: 1000,
  });
  await vi.runAllTimersAsync();
  const seen = await load;
  return { ...seen, received, maxMs: seen.latency.quantileNs(1) / MILLISECOND };
}

const STALLS = [
  ['the start', [50, 550]],
  ['the middle', [300, 800]],
  ['the end', [1000, 1500]],
] as const;

test.each(STALLS)('a closed loop counts a stall at %s', async (_, stallMs) => {
  const { counts, leadIn, received, maxMs } = await simulate({ stallMs });
  expect(leadIn.succeeded + counts.succeeded).toBe(received);
  expect(maxMs).toBeGreaterThan(495);
});

test.each(STALLS)('an open loop times a stall at %s from the due times', async (_, stallMs) => {
  const { counts, leadIn, received, latency, maxMs } = await simulate({
    ratePerSecond: 100,
    stallMs,
  });
  expect([received, leadIn.succeeded + counts.succeeded]).toEqual([110, 110]);
  expect(maxMs).toBeCloseTo(504, -1);
  // Only two operations waited in the store. The others waited for a connection.
  expect(latency.quantileNs(0.95) / MILLISECOND).toBeGreaterThan(400);
});

test('operations that complete after the measured interval do not add to the throughput', async () => {
  const seen = await simulate({ ratePerSecond: 100, stallMs: [600, 3000] });
  expect(seen).toMatchObject({ seconds: 1, completed: 50, counts: { succeeded: 100 } });
});

test('operations that time out or are never sent count as unanswered', async () => {
  const { counts, leadIn, received } = await simulate({
    ratePerSecond: 100,
    stallMs: [600, 60_000],
  });
  expect(leadIn.started).toBe(10);
  expect(counts).toMatchObject({ started: 100, succeeded: 50, failed: 0, unanswered: 50 });
  expect(counts.errorKinds.map(({ count }) => count)).toEqual([110 - received, received - 60]);
});

test.each(['fail', 'info'] as const)(
  'a completion of type %s before the timeout counts as failed and does not slow an open loop',
  async (type) => {
    const seen = await simulate({ ratePerSecond: 200, completion: { type, error: 'overloaded' } });
    expect(seen.counts).toMatchObject({
      started: 200,
      failed: 200,
      errorKinds: [{ kind: 'overloaded' }],
    });
    expect(seen.latency.count).toBe(0);
  },
);

test.each([undefined, 0.01])(
  'a client exception ends the load immediately (rate %s)',
  async (ratePerSecond) => {
    const load = generateClientLoad({
      clock: systemClock(),
      connect: clientThat(() => Promise.reject(new Error('a bug'))),
      nodes: NODES,
      connections: 2,
      ratePerSecond,
      draw: () => READ,
      leadInMs: 0,
      measuredMs: 3_600_000,
    });
    await expect(load).rejects.toThrow('a bug');
  },
);

test('performInvocations runs and counts each invocation once', async () => {
  let count = 0;
  const tally = new OperationCounter(OPERATION_TIMEOUT_NS);
  await performInvocations(
    {
      clock: systemClock(),
      connect: clientThat(async () => (++count === 7 ? { type: 'fail', error: 'the 7th' } : OK)),
      connections: 3,
      nodes: NODES,
      onCompleted: (completion, waitedNs) =>
        completion.type === 'ok'
          ? tally.recordSuccess()
          : tally.recordError(completion.error, waitedNs),
      signal: new AbortController().signal,
    },
    Array.from({ length: 20 }, () => READ).values(),
  );
  expect(count).toBe(20);
  expect(tally.counts()).toMatchObject({ succeeded: 19, errorKinds: [{ kind: 'the 7th' }] });
});
