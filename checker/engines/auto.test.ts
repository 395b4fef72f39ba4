import { expect, test } from 'vitest';
import type { Operation } from '../history/history.ts';
import { queue } from '../models/queue.ts';
import { casRegister } from '../models/register.ts';
import { Table } from '../history/table.ts';
import type { Budget, EngineName } from '../verdict.ts';
import { decideWithBestEngine, ENGINES } from './auto.ts';
import type { EngineDecision } from './decision.ts';

const UNLIMITED: Budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

function decideToEnd(
  budget: Budget,
  table: Table,
  model = casRegister,
  engine?: EngineName,
): EngineDecision {
  const work = decideWithBestEngine(table, model, budget, engine);
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

const OPERATION_DEFAULTS = {
  key: undefined,
  node: undefined,
  servedBy: undefined,
  invokeTime: 0,
  returnTime: 0,
  outcome: 'ok',
  applied: true,
} as const;

/** A history in which a client reads a value that was never written. */
const INVALID_HISTORY = Table.of(
  [
    { f: 'write', input: 1, output: 1 },
    { f: 'read', input: null, output: 2 },
  ].map((each, i): Operation => {
    return {
      ...OPERATION_DEFAULTS,
      ...each,
      id: 2 * i,
      process: 0,
      invoke: 2 * i,
      return: 2 * i + 1,
    };
  }),
);

const WIDTH = 14;

/**
 * Many concurrent enqueues, then a dequeue of a value that was never enqueued. Each order of the
 * enqueues gives a different state, so the search is slow.
 */
const EXPENSIVE_HISTORY = Table.of([
  ...Array.from({ length: WIDTH }, (_, i): Operation => {
    const at = { id: i, process: i, invoke: i, return: WIDTH + i };
    return { ...OPERATION_DEFAULTS, ...at, f: 'enqueue', input: i % 2, output: i % 2 };
  }),
  {
    ...OPERATION_DEFAULTS,
    id: 2 * WIDTH,
    process: 0,
    invoke: 2 * WIDTH,
    return: 2 * WIDTH + 1,
    f: 'dequeue',
    input: null,
    output: 77,
  },
]);

test.each(['wgl', 'frontier'] as const)('--engine %s uses only the general search', (engine) => {
  expect(decideToEnd(UNLIMITED, INVALID_HISTORY, casRegister, engine)).toMatchObject({
    type: 'not-linearizable',
    engine: 'wgl',
  });
});

test.each(['queue', 'stack', 'lock'] as const)(
  'the %s engine returns "unknown" when it is forced on a register history',
  (engine) => {
    const found = decideToEnd(UNLIMITED, INVALID_HISTORY, casRegister, engine);
    expect(found).toEqual({ type: 'unknown', reason: 'engine', provenRank: 0, engine });
  },
);

test('the general search reports whether it ran out of time or of memory', () => {
  const decide = (budget: Partial<Budget>): EngineDecision =>
    decideToEnd({ ...UNLIMITED, ...budget }, EXPENSIVE_HISTORY, queue, 'wgl');
  let clockReads = 0;
  expect(decide({ now: () => ++clockReads, deadlineNs: 2 })).toMatchObject({ reason: 'time' });
  expect(decide({ memoryBytesMax: 100 })).toMatchObject({ reason: 'memory' });
});

test('the ENGINES map lists every engine under its own name', () => {
  for (const engine of ENGINES.values()) expect(ENGINES.get(engine.name)).toBe(engine);
});
