import { expect, test } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import type { Generator, OperationSource } from '../../contracts/workload.ts';
import { limitConcurrency, limitOperations } from '../../../workloads/generator/base.ts';
import {
  runSourcesInSequence,
  staggerOperations,
  repeatUntilOk,
  endlessSource,
} from '../../../workloads/generator/testing/waiting-sources.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { type FinishedOperation, HistoryRecorder } from '../recorder.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { runGeneratorOnClients } from './interpreter.ts';
import { createClosedLoopPacer, createOpenLoopPacer, type OperationPacer } from './pace.ts';

const LATENCY_NS = 10 * MILLISECOND;
const ok: Completion = { type: 'ok', value: null };
const endless = (f: string): OperationSource => endlessSource(() => ({ f, value: null }));
const some = (f: string, count: number): OperationSource => limitOperations(count, endless(f));

function setUp(
  source: OperationSource,
  options: { concurrency?: number; respond?: (invocation: Invocation) => Completion } = {},
) {
  const { concurrency = 4, respond = () => ok } = options;
  const clock = new SimulatedClock();
  const finished: FinishedOperation[] = [];
  const recorder = new HistoryRecorder({
    clock,
    sink: { append: () => undefined },
    onFinished: (operation) => void finished.push(operation),
  });
  const generator: Generator = {
    ...source,
    finalReads: () => [],
    takeFinishedKeys: () => [],
  };
  const run = (stopNs: number, pace: OperationPacer = createClosedLoopPacer()): Promise<number> => {
    const stop = new AbortController();
    void clock.sleep(stopNs).then(() => stop.abort());
    return clock.drive(
      runGeneratorOnClients({
        clock,
        recorder,
        connect: () => ({
          async invoke(invocation) {
            await clock.sleep(LATENCY_NS);
            return respond(invocation);
          },
          [Symbol.asyncDispose]: async () => undefined,
        }),
        deadlineNs: SECOND,
        pauseAfterFailNs: 20 * MILLISECOND,
        generator,
        pace,
        nodes: [nodeId('n1')],
        concurrency,
        signal: stop.signal,
      }),
    );
  };
  const of = (f: string): FinishedOperation[] =>
    finished.filter(({ invocation }) => invocation.f === f);
  return { clock, finished, run, of };
}

test('clients stop as soon as the generator has no more operations', async () => {
  const { clock, run, finished } = setUp(some('a', 9));
  await run(3_600 * SECOND);
  expect(finished).toHaveLength(9);
  expect(clock.now()).toBe(3 * LATENCY_NS);
});

test('a client that waits for a time stops at once when the signal aborts', async () => {
  const { clock, run, finished } = setUp(staggerOperations(1e15, endless('a'), makeRandom('slow')));
  await run(SECOND);
  expect(finished).toHaveLength(1);
  expect(clock.now()).toBe(SECOND);
});

test('a client that waits for a completion continues when it comes, or stops when the signal aborts', async () => {
  const { clock, run, finished } = setUp(limitConcurrency(1, endless('a')), { concurrency: 2 });
  await run(SECOND);
  expect(finished).toHaveLength(100);
  expect(clock.now()).toBe(SECOND);
});

test('a phase of the workload begins for all clients at the last completion of the phase before', async () => {
  const { run, of } = setUp(runSourcesInSequence(some('a', 5), some('b', 4)));
  await run(SECOND);
  expect(of('a').map(({ completedNs }) => completedNs / LATENCY_NS)).toEqual([1, 1, 1, 1, 2]);
  expect(of('b').map(({ invokedNs }) => invokedNs / LATENCY_NS)).toEqual([2, 2, 2, 2]);
});

test('a phase with a time limit ends on time, even while other clients wait for completions', async () => {
  // Client 1 waits for a completion that never comes, while client 0 waits for the time limit.
  const once = some('a', 1);
  const first: OperationSource = {
    next(request) {
      if (request.nowNs >= SECOND) return { type: 'done' };
      if (request.client === 0) return { type: 'wait', untilNs: SECOND, orCompletion: false };
      const draw = once.next(request);
      return draw.type === 'done' ? { type: 'wait', untilNs: Infinity, orCompletion: true } : draw;
    },
  };
  const { run, of } = setUp(runSourcesInSequence(first, some('c', 2)), { concurrency: 2 });
  await run(10 * SECOND);
  expect([of('a').length, of('c').length]).toEqual([1, 2]);
  expect(of('c')[0]?.invokedNs).toBe(SECOND);
});

test('the generator receives completions, so repeatUntilOk can repeat an operation until it succeeds', async () => {
  let tried = 0;
  const { run, of } = setUp(runSourcesInSequence(repeatUntilOk(endless('try')), some('after', 1)), {
    concurrency: 1,
    respond: ({ f }) => (f === 'try' && ++tried < 5 ? { type: 'info', error: 'reset' } : ok),
  });
  await run(10 * SECOND);
  expect(of('try').map(({ completion }) => completion.type)).toEqual([
    ...Array.from({ length: 4 }, () => 'info'),
    'ok',
  ]);
  expect(of('after')).toHaveLength(1);
});

test('a deadlock among waiting clients fails the run instead of blocking it', async () => {
  const never: OperationSource = {
    next: () => ({ type: 'wait', untilNs: Infinity, orCompletion: true }),
  };
  await expect(setUp(never).run(SECOND)).rejects.toThrow('deadlock');
  const past: OperationSource = { next: () => ({ type: 'wait', untilNs: 0, orCompletion: false }) };
  await expect(setUp(past).run(SECOND)).rejects.toThrow('in the past');
});

test('an open loop does not count operations as late while the generator delays them', async () => {
  const source = runSourcesInSequence(
    some('a', 1),
    staggerOperations(50 * MILLISECOND, some('b', 20), makeRandom('x')),
  );
  const { clock, run, finished } = setUp(source);
  await run(10 * SECOND, createOpenLoopPacer(clock, 1_000));
  expect(finished).toHaveLength(21);
  // One operation may be late: the client that ended the first phase took its next turn first.
  const late = finished.filter(({ intendedNs, invokedNs }) => intendedNs < invokedNs);
  expect(late.length).toBeLessThanOrEqual(1);
});
