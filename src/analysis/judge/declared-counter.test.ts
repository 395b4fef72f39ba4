import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { modelOf, type OwnModel } from '../../../checker/index.ts';
import { explainVerdict } from '../../report/verdicts/index.ts';
import type { JudgeProgress } from './decide-all.ts';
import { judgeFile } from './judge.ts';
import { loadModelFile } from './model-file.ts';

const directory = await mkdtemp(join(tmpdir(), 'gong-counter-'));
afterAll(() => rm(directory, { recursive: true }));

const log: OwnModel<readonly number[]> = {
  name: 'log',
  functions: ['append', 'size'],
  initial: [],
  step: (state, { f, input }) => [
    f === 'size' ? { state, output: state.length } : { state: [...state, Number(input)] },
  ],
};
const seenBy = ({ f, output }: { f: string; output: unknown }): number | undefined =>
  f === 'size' ? Number(output) : undefined;

/** After 30 appends that never completed, the size falls from 2 to 1 on line 33. */
const HISTORY = [
  ...Array.from({ length: 30 }, (_, i) => ({
    type: 'invoke',
    process: i + 1,
    f: 'append',
    value: i,
  })),
  ...[2, 1].flatMap((value) => [
    { type: 'invoke', process: 0, f: 'size', value: null },
    { type: 'ok', process: 0, f: 'size', value },
  ]),
];

/** The clock counts the steps of the model. */
async function judge(own: OwnModel<readonly number[]>, events: readonly object[] = HISTORY) {
  const file = join(directory, 'history.jsonl');
  await writeFile(file, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  let steps = 0;
  let progress: JudgeProgress | undefined;
  const { verdict, remarks, orders } = await judgeFile(file, {
    needsOrders: true,
    model: modelOf({ ...own, step: (state, call) => (steps++, own.step(state, call)) }),
    now: () => steps,
    budgetNs: 200_000,
    threads: { threads: 0 },
    isHinting: false,
    onProgress: (latest) => (progress = latest),
  });
  return { verdict, remarks, orders, progress, text: explainVerdict(verdict) };
}

test('an undecided check names the operation, its line and the reason, and counts no key as decided', async () => {
  const { verdict, progress, text } = await judge(log);
  const rejection = 'the operation returned 1, expected 2';
  expect(verdict.unknown).toMatchObject([{ stoppedAt: { operation: { line: 33 }, rejection } }]);
  expect(text).toContain('no order that was tried got past line 33: size → 1, process 0');
  expect(text).toContain(`after the longest legal order: ${rejection}`);
  expect(progress).toMatchObject({ keysDecided: 0, keysTotal: 1 });
});

test('an undecided check suggests a counter, and has the states of its longest order', async () => {
  const { remarks, orders } = await judge(log);
  expect(remarks).toEqual([expect.stringContaining('declare it as `counter`')]);
  expect(orders).toMatchObject([{ valid: 'unknown', length: 3 }]);
  const { order, next } = orders?.[0]?.trace ?? {};
  expect(order?.map(({ after }) => after && JSON.parse(after.text).length)).toEqual([1, 2, null]);
  expect(next).toMatchObject([{ operation: { line: 33 }, rejection: expect.any(String) }]);
});

test('of many valid keys, the first 50 have the states of their witnesses', async () => {
  const events = Array.from({ length: 1200 }, (_, i) =>
    ['invoke', 'ok'].map((type) => ({ type, process: 0, f: 'append', key: `k${i}`, value: i })),
  );
  const { orders } = await judge(log, events.flat());
  expect(orders?.map(({ key, trace }) => [key, trace.order[0]?.after?.text])).toEqual(
    Array.from({ length: 50 }, (_, i) => [`k${i}`, `[${i}]`]),
  );
});

test('a verdict says that it relies on the declared counter', async () => {
  const { verdict, text } = await judge({
    ...log,
    counter: { of: ({ length }) => length, seenBy },
  });
  expect(verdict).toMatchObject({ valid: false, counter: { keysRelying: 1, problem: null } });
  expect(text).toContain('the verdict on 1 key relies on the counter that the model declares');
});

test('a verdict names the step that breaks the declaration, and does not use it', async () => {
  const counter = { of: ({ length }: readonly number[]) => 2 * length, seenBy };
  const { verdict, text } = await judge({ ...log, counter });
  expect(verdict).toMatchObject({ valid: 'unknown', counter: { keysRelying: 0 } });
  expect(text).toContain(
    'declared wrongly: size → 2 leaves the counter at 4, but seenBy returns 2',
  );
});

test('no key relies on a declaration that another key shows to be wrong', async () => {
  const clearing: typeof log = {
    ...log,
    functions: [...log.functions, 'clear'],
    step: (state, call) => (call.f === 'clear' ? [{ state: [] }] : log.step(state, call)),
    counter: { of: ({ length }) => length, seenBy },
  };
  const other = ['append', 'clear'].flatMap((f) =>
    ['invoke', 'ok'].map((type) => ({ type, process: 0, f, key: 'b', value: 1 })),
  );
  const events = [...HISTORY.map((event) => ({ ...event, key: 'a' })), ...other];
  const { verdict } = await judge(clearing, events);
  expect(verdict).toMatchObject({
    valid: 'unknown',
    keys: { total: 2, valid: 1, invalid: 0, unknown: 1 },
    unknown: [{ key: 'a', reason: 'counter' }],
    counter: { keysRelying: 0, problem: expect.stringContaining('lowers the counter from 1 to 0') },
  });
});

test('a model file with an incomplete counter is rejected', async () => {
  const file = join(directory, 'model.mjs');
  const members = 'name: "a", functions: ["f"], initial: 0, step() {}, counter: { of() {} }';
  await writeFile(file, `export const model = { ${members} };`);
  await expect(loadModelFile(file)).rejects.toMatchObject({
    code: 'GONG-E266',
    why: expect.stringContaining('"of" and "seenBy"'),
  });
});
