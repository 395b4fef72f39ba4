// The clocks in these tests count work, so the results do not depend on machine speed.
import { expect, test } from 'vitest';
import {
  columnsOf,
  GRACE_NS,
  groupByKey,
  MODELS,
  Table,
  type Json,
  type Model,
  type Operation,
} from '../../../checker/index.ts';
import { runToCompletion } from '../../../checker/engines/run.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { decideAllKeys } from './decide-all.ts';
import { partitionByKey } from './key-partition.ts';
import { checkAndVerifyKey } from './prove.ts';
import { VerdictBuilder } from './verdict-builder.ts';

/** More elements than a function call accepts as spread arguments. */
const MANY = 150_000;
const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

type Call = readonly [f: string, input: Json, output: Json];

function modelNamed(name: string): Model {
  return defined(MODELS.get(name), 'a model');
}

function times(count: number, call: (i: number) => Call): readonly Call[] {
  return Array.from({ length: count }, (_, i) => call(i));
}

function operationsOf(calls: readonly Call[], isConcurrent = false): readonly Operation[] {
  return calls.map(([f, input, output], i) => {
    const [invoke, end] = isConcurrent ? [i, calls.length + i] : [2 * i, 2 * i + 1];
    return {
      id: invoke,
      process: i,
      f,
      key: undefined,
      input,
      output,
      outcome: 'ok',
      applied: true,
      invoke,
      return: end,
      invokeTime: invoke,
      returnTime: end,
      node: undefined,
      servedBy: undefined,
    };
  });
}

/** Wraps a model with a clock that advances by 1 ms per model step. */
function withStepClock(model: Model): { readonly model: Model; readonly now: () => number } {
  let steps = 0;
  const step: Model['step'] = (state, operation) => {
    steps++;
    return model.step(state, operation);
  };
  return { model: { ...model, step }, now: () => steps * MILLISECOND };
}

test('the search checks its deadline often when thousands of operations are pending', () => {
  const calls = times(5_000, (i) => (i % 2 === 0 ? ['add', i + 1, i + 1] : ['read', null, -i]));
  const { model, now } = withStepClock(modelNamed('counter'));
  const table = Table.of(operationsOf(calls, true));
  const { verdict } = runToCompletion(
    checkAndVerifyKey(table, model, { ...UNLIMITED, now, deadlineNs: 1 }, {}),
  );
  expect(verdict).toMatchObject({ valid: 'unknown', reason: 'time' });
  expect(now() / MILLISECOND).toBeLessThan(1_000_000);
});

test('a witness whose replay exceeds the budget leaves the key unknown', () => {
  const { model, now } = withStepClock(modelNamed('register'));
  const table = Table.of(operationsOf(times(5_000, (i) => ['write', i, i])));
  const proved = runToCompletion(
    checkAndVerifyKey(table, model, { ...UNLIMITED, now, deadlineNs: 1 }, {}),
  );
  expect(proved).toMatchObject({
    isVerified: false,
    verdict: { valid: 'unknown', reason: 'time' },
  });
  expect(now()).toBeLessThan(2 * GRACE_NS);
});

test('keys not checked before the deadline are unknown, even small ones', async () => {
  const writes = operationsOf(times(2_000, (i) => ['write', i, i]));
  const parts = partitionByKey(
    groupByKey(columnsOf(writes.map((one) => ({ ...one, key: `k${one.id}` })))),
  );
  const { model, now } = withStepClock(modelNamed('register'));
  const proved = await decideAllKeys(parts, model, { ...UNLIMITED, now, deadlineNs: GRACE_NS });
  const valid = proved.filter(({ verdict }) => verdict.valid === true);
  // Until the deadline, the short search needs two steps per key. An engine then needs only the replay.
  expect(valid).toHaveLength((GRACE_NS / 2 + GRACE_NS) / MILLISECOND);
  expect(proved.at(-1)?.verdict).toMatchObject({ valid: 'unknown', reason: 'time' });
});

test('only the stale reads listed in the verdict are formatted', () => {
  const calls: readonly Call[] = [
    ['write', 1, 1],
    ['write', 2, 2],
    ...times(5_000, () => ['read', null, 1]),
  ];
  const register = modelNamed('register');
  let described = 0;
  const describe: Model['describe'] = (operation) => `${++described} ${operation.f}`;
  const tally = new VerdictBuilder({ ...register, describe });
  const part = defined(partitionByKey(groupByKey(columnsOf(operationsOf(calls))))[0], 'a key');
  tally.addKeyResult(
    runToCompletion(checkAndVerifyKey(part.table(), register, UNLIMITED, {})),
    part,
    [],
  );
  const counts = { operations: 0, completed: 0, failed: 0, torn: false, isWhole: true };
  expect(tally.verdict({ ...counts, elapsedNs: 0, readNs: 0 }, []).stale.total).toBe(5_000);
  expect(described).toBeLessThan(100);
});

test('a skipped stack element is detected after 150,000 pops', () => {
  const pairs = times(2 * MANY, (i) =>
    i % 2 === 0 ? ['push', i + 2, i + 2] : ['pop', null, i + 1],
  );
  const calls: readonly Call[] = [['push', 0, 0], ['push', 1, 1], ...pairs, ['pop', null, 0]];
  const table = Table.of(operationsOf(calls));
  const deciding = checkAndVerifyKey(table, modelNamed('stack'), UNLIMITED, {});
  expect(deciding.find((step) => step === 'refuted')).toBe('refuted');
});

test.each([
  ['one value', (): Call => ['dequeue', null, 1], MANY],
  ['nothing', (i: number): Call => ['dequeue', null, i === 0 ? 1 : null], 1],
])('the initial state of a queue is inferred from 150,000 dequeues of %s', (_, call, size) => {
  const [initial] = modelNamed('queue').begins?.any(operationsOf(times(MANY, call))) ?? [];
  expect(initial?.flat()).toHaveLength(size);
});
