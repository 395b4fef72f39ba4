import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import type { InitialState, InitialStates } from '../histories/read.ts';
import { judgeFile, type VerdictWithNotes } from './judge.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-beginnings-'));
afterAll(() => rmSync(directory, { recursive: true }));

type Call = readonly [f: string, input: Json, output: Json, more?: { key?: string; type?: string }];

/** Checks the sequential calls of one client. */
async function checkCalls(
  calls: readonly Call[],
  firstStates?: InitialStates,
  model?: string,
): Promise<VerdictWithNotes> {
  const file = join(directory, 'history.jsonl');
  const events = calls.flatMap(([f, input, output, { key, type = 'ok' } = {}], i) => {
    const common = { process: 1, time: i, f, ...(key === undefined ? {} : { key }) };
    return [
      { index: 2 * i, type: 'invoke', ...common, value: input },
      { index: 2 * i + 1, type, ...common, value: output },
    ];
  });
  writeFileSync(file, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  return judgeFile(file, { model, reading: { firstStates } });
}

const known = (state: Json): InitialState => ({ type: 'known', state });
const UNKNOWN: InitialState = { type: 'unknown' };

test('a key uses its own initial state if it has one, and otherwise the default initial state', async () => {
  const calls: readonly Call[] = [
    ['read', null, 5, { key: 'x' }],
    ['read', null, 0, { key: 'y' }],
    ['read', null, 'what nobody knows', { key: 'z' }],
  ];
  const byKey = new Map([
    ['x', known(5)],
    ['z', UNKNOWN],
  ]);
  const { verdict } = await checkCalls(calls, { all: known(0), byKey });
  expect(verdict).toMatchObject({ valid: true, completed: 3, keys: { total: 3 } });
  expect((await checkCalls(calls, { all: known(0) })).verdict.keys).toMatchObject({ invalid: 2 });
  const { remarks } = await checkCalls(calls, { byKey: new Map([['w', known(1)]]) });
  expect(remarks[0]).toBe('--initial names keys that do not occur in the history: w');
});

test.each([
  [
    'a counter that starts below 0',
    [
      ['add', 1, 1],
      ['read', null, -4],
    ],
    known(-5),
    'counter',
  ],
  ['a set that only its initial state reveals', [['add', 1, 1]], known([2]), 'set'],
  ['a counter that only its initial state reveals', [['add', 1, 1]], known(2), 'grow-counter'],
] as const)('model inference uses the initial state: %s', async (_, calls, all, model) => {
  expect((await checkCalls(calls, { all })).verdict).toMatchObject({ valid: true, model });
});

test('model inference uses failed operations', async () => {
  const refused = { type: 'fail' };
  const { verdict } = await checkCalls([
    ['add', 12, 12, refused],
    ['read', null, 0],
  ]);
  expect(verdict).toMatchObject({ valid: true, model: 'grow-counter', operations: 1, failed: 1 });
  const negative = await checkCalls([
    ['add', -12, -12, refused],
    ['read', null, 0],
  ]);
  expect(negative.verdict.model).toBe('counter');
  // An unknown function does not stop the judge if all its operations failed.
  const foreign = await checkCalls([
    ['ping', null, null, refused],
    ['read', null, null],
  ]);
  expect(foreign.verdict).toMatchObject({ valid: true, model: 'register' });
});

test('an initial state that is invalid for the model is rejected with the expected form', async () => {
  const calls: readonly Call[] = [['enqueue', 1, 1]];
  await expect(checkCalls(calls, { all: known(7) })).rejects.toMatchObject({
    code: 'GONG-E276',
    message: '--initial 7 is not a valid state of the model queue',
    why: expect.stringContaining('array'),
  });
  const lease: readonly Call[] = [['acquire', null, 3]];
  await expect(checkCalls(lease, { all: UNKNOWN }, 'lease-lock')).rejects.toMatchObject({
    code: 'GONG-E276',
    why: 'objects of this model have a fixed initial state',
  });
});

test('violations are found even if the initial state is unknown', async () => {
  const { verdict } = await checkCalls(
    [
      ['read', null, 3],
      ['write', 4, 4],
      ['read', null, 3],
    ],
    { all: UNKNOWN },
  );
  expect(verdict.valid).toBe(false);
  expect(verdict.failures[0]?.couldNotPlace.line).toBe(5);
});
