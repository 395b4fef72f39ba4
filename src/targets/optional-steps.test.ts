import { expect, test } from 'vitest';
import type { Json } from '../../checker/index.ts';
import type { Invocation } from '../contracts/client.ts';
import type { ClientDefinition } from '../contracts/target.ts';
import type { WaitingTransaction } from '../contracts/transaction-steps.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../dev/testing/run-flags.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { SECOND } from '../lib/duration.ts';
import { wrapWithContractChecks } from './file/guarded-target.ts';
import { UserCodeBoundary } from './file/user-code.ts';
import { withKeyPrefix } from './key-prefix.ts';
import { withOptionalSteps } from './optional-steps.ts';

const inRange = (key: string, value: Json = null): Json => ['r', key, value, 'range'];
const RANGE = { f: 'txn', value: [inRange('k18'), inRange('k19'), inRange('k20')] };

/** Returns a client of a target file that responds to its ranges with these rows, in turn. */
function connect(...results: Json[]) {
  const received: Invocation[] = [];
  const invoke = async (invocation: Invocation) => {
    received.push(invocation);
    const steps = invocation.value as readonly (readonly Json[])[];
    const value = steps.map((one) =>
      one[0] === 'range' ? one.with(2, results.shift() ?? null) : one,
    );
    return { type: 'ok', value };
  };
  const setup = { code: new UserCodeBoundary('./store.ts'), name: 'store' };
  const guarded = wrapWithContractChecks(
    { connect: () => ({ invoke }) as ClientDefinition },
    setup,
  );
  const options = { readMode: 'default', model: 'list-append', inSessions: false };
  const client = withKeyPrefix(withOptionalSteps(guarded), 'p-').connect('x:', options);
  return { received, invoke: (one: WaitingTransaction) => client.invoke(one, 600 * SECOND) };
}

const WRITE = { f: 'txn', value: [['append', 'k19', 1]] };

test('a client receives ranges and waits, and the history gets a read of each covered key', async () => {
  const { received, invoke } = connect([['p-k19', [1]]], []);
  const value = [...WRITE.value, ...RANGE.value, inRange('k21'), inRange('k22')];
  const completion = await invoke({ f: 'txn', value, wait: { afterSteps: 4, ms: 600_000 } });
  expect(received).toEqual([
    {
      f: 'txn',
      value: [
        ['append', 'p-k19', 1],
        ['range', ['p-k18', 'p-k21'], null],
        ['wait', null, 300_000],
        ['range', ['p-k21', 'p-k23'], null],
      ],
    },
  ]);
  const reads = ['k18', 'k19', 'k20', 'k21', 'k22'].map((key) =>
    inRange(key, key === 'k19' ? [1] : []),
  );
  expect(completion).toEqual({ type: 'ok', value: [...WRITE.value, ...reads] });
});

const ROW = ['p-k19', [1]];

test.each<[Json, RegExp]>([
  [null, /list of \[key, value\] in micro-operation 1; use \[\]/],
  [[[1]], /list of \[key, value\]/],
  [[['k19', [1]]], /each key of the range at most once/],
  [[ROW, ROW], /each key of the range at most once/],
  [[['p-k19', '1']], /must read a list of integers/],
])('the first rows %j are a mistake of the client', async (rows, message) => {
  const { invoke } = connect(rows);
  await invoke(WRITE);
  await expect(invoke(RANGE)).rejects.toThrow(message);
});

test('after a correct range, wrong rows are evidence, except for the end of the range', async () => {
  const { invoke } = connect([ROW], [ROW, ROW, ['p-k17', [1]]], [['p-k21', [1]]]);
  for (const one of [WRITE, RANGE]) await invoke(one);
  expect(await invoke(RANGE)).toEqual({
    type: 'ok',
    value: [
      inRange('k18', ['the unexpected row p-k17']),
      inRange('k19', ['a second row']),
      inRange('k20', []),
    ],
  });
  await expect(invoke(RANGE)).rejects.toThrow(/a range excludes its end/);
});

test.each([
  ['p-k10100000zz', ['the unexpected row p-k10100000zz']],
  ['p-k10100000.5', ['the unexpected row p-k10100000.5']],
  ['p-k101000003', []],
])(
  'the row %s between the bounds is evidence, unless another epoch has that key',
  async (key, read) => {
    const { invoke } = connect([ROW], [[key, [1]]]);
    for (const one of [WRITE, RANGE]) await invoke(one);
    expect(await invoke({ f: 'txn', value: [inRange('k10100000')] })).toEqual({
      type: 'ok',
      value: [inRange('k10100000', read)],
    });
  },
);

test.each([
  [undefined, 'rangeShare=0.5', /does not support workload.rangeShare/],
  [['range'], 'waitShare=0.5', /does not support workload.waitShare/],
  [['scan'], 'rangeShare=0', /steps must be a list of 'range' and 'wait'/],
])('a target with the steps %j is refused with %s', async (steps, setting, message) => {
  using project = new ScratchProject();
  const promise = JSON.stringify({ consistency: 'linearizable', models: ['list-append'], steps });
  const source = `export const target = { functions: ['txn'], promises: () => (${promise}), probe() {}, connect() {} };`;
  const flags = {
    target: project.write('store.mjs', source),
    endpoints: 'http://127.0.0.1:1',
    workload: 'list-append',
    set: [`workload.${setting}`],
  };
  await expect(planFlat({ ...SAMPLE_PARSED_RUN_FLAGS, ...flags })).rejects.toThrow(message);
});
