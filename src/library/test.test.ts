import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { MODEL_NAMES } from '../../checker/api/model-names.ts';
import { checkHistory, type Json, MODELS, type OwnModel } from '../../checker/index.ts';
import { defined } from '../lib/assert.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { assertLinearizable, createRecorder, type RecordOptions } from './test.ts';

type Call = readonly [f: string, input: unknown, result: unknown, options?: string | RecordOptions];

/** Records sequential calls. A result that is an error is thrown. */
function recordCalls(...calls: readonly Call[]) {
  const history = createRecorder();
  for (const [f, input, result, options] of calls) {
    const call = () => {
      if (result instanceof Error) throw result;
      return result;
    };
    let outcome;
    try {
      outcome = { returned: history.record(f, input, call, options) };
    } catch (error) {
      if (error !== result) throw error;
      outcome = { thrown: error };
    }
    expect(outcome).toEqual(result instanceof Error ? { thrown: result } : { returned: result });
  }
  return history;
}
const checkRegister = (...calls: readonly Call[]) =>
  assertLinearizable(recordCalls(...calls), { model: 'cas-register' });

afterEach(() => void vi.useRealTimers());

test('the type of the model names lists every built-in model', () => {
  expect(MODEL_NAMES).toEqual([...MODELS.keys()]);
});

test('checkHistory needs no budget', () => {
  expect(checkHistory([], defined(MODELS.get('register'), 'no model')).valid).toBe(true);
});

test('a stale read fails with a timeline and a page, also under fake timers', async () => {
  vi.useFakeTimers();
  using project = new ScratchProject();
  const page = path.join(project.root, 'pages/race.html');
  const history = recordCalls(['write', '<b>', 0], ['write', 2, 0], ['read', null, '<b>']);
  const checked = assertLinearizable(history, { model: 'register', page });
  await expect(checked).rejects.toThrow(/not linearizable[^]*\|write 2 *\|[^]*race\.html/);
  expect(readFileSync(page, 'utf8')).toContain('<svg');
  expect(readFileSync(page, 'utf8')).not.toContain('<b>');
});

test('a violation names the line of each call, and shows the concurrent calls', async () => {
  const history = createRecorder();
  const fill = Promise.withResolvers<null>();
  const slow = history.record('read', null, () => fill.promise);
  await history.record('write', 1, async () => {});
  fill.resolve(null);
  await slow;
  await history.record('read', null, async () => null);
  const { message } = await assertLinearizable(history, { model: 'register' }).catch((e) => e);
  const source = readFileSync(import.meta.filename, 'utf8').split('\n');
  const places = Array.from(
    message.matchAll(/^#\d.* at .*test\.test\.ts:(\d+)(.*)/gm),
    ([, line, role]) => [
      /record\('(\w+)/.exec(source[Number(line) - 1] ?? '')?.[1],
      role?.includes('concurrent'),
    ],
  );
  expect(places).toEqual([
    ['read', true],
    ['write', false],
    ['read', false],
  ]);
  expect(message).toMatch(
    /state before +absent\nchanges +event 2 +write 1 .*\nimpossible +event 5 +read → null.*\npossible +1\n/,
  );
  expect(message).not.toMatch(/\bline\b/);
});

test('the recorder lists copies of its operations', async () => {
  const history = createRecorder();
  await history.record('take', [1], async () => ({ id: 7 }), 'a');
  await history.record('take', [2], () => Promise.reject(new Error('lost'))).catch(() => {});
  for (const { input } of history.operations) input.push(8);
  const [first, second] = history.operations;
  expect(first).toMatchObject({
    f: 'take',
    key: 'a',
    input: [1],
    output: { id: 7 },
    outcome: 'ok',
  });
  expect(second).toMatchObject({ output: undefined, outcome: 'info', end: Infinity });
  const times = history.operations.flatMap(({ start, end }) => [start, end]);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test('calls overlap from their start until their promises settle', async () => {
  const history = createRecorder();
  const write = Promise.withResolvers<void>();
  const written = history.record('write', 1, () => write.promise);
  expect(await history.record('read', null, async () => undefined)).toBeUndefined();
  await history.record('read', null, async () => 1);
  write.resolve();
  await written;
  await assertLinearizable(history, { model: 'register' });
  await history.record('read', null, async () => null);
  await expect(assertLinearizable(history, { model: 'register' })).rejects.toThrow('not lin');
});

test('an error may take effect later, unless the user classifies it', async () => {
  const error = new Error('timeout');
  await checkRegister(['write', 1, error], ['read', null, null], ['read', null, 1]);
  const failed = checkRegister(['write', 1, error, { isFailure: () => true }], ['read', null, 1]);
  await expect(failed).rejects.toThrow('not linearizable');
});

test('keys are independent, and values are copied', async () => {
  const value = { n: 1 };
  const history = recordCalls(['write', value, new Map(), 'a'], ['read', null, value, 'a']);
  value.n = 2;
  history.record('read', null, () => ({ n: 1 }), 'a');
  history.record('read', null, () => undefined, 'b');
  await expect(assertLinearizable(history, { model: 'register' })).resolves.toBeUndefined();
});

test('the result of a cas says whether it was applied', async () => {
  await checkRegister(
    ['write', 1, 'OK'],
    ['cas', [2, 3], false],
    ['cas', [1, 4], true],
    ['read', null, 4],
  );
  await expect(checkRegister(['write', 1, 0], ['cas', [1, 3], false])).rejects.toThrow('not lin');
  await expect(checkRegister(['write', 1, 0], ['cas', [2, 3], 1])).rejects.toThrow('must return');
});

test('a refused acquire of a mutex takes nothing, and two holders fail', async () => {
  const check = (second: boolean) =>
    assertLinearizable(
      recordCalls(['acquire', null, true], ['acquire', null, second], ['release', null, undefined]),
      { model: 'mutex' },
    );
  await check(false);
  await expect(check(true)).rejects.toThrow('not linearizable');
});

test.each<readonly Call[]>([
  [],
  [
    ['write', 1, 1],
    ['write', 2, 2],
  ],
  [
    ['write', 1, 1],
    ['read', null, new Error('down')],
  ],
])('a history without an observation proves nothing (%#)', async (...calls) => {
  await expect(checkRegister(...calls)).rejects.toThrow('proves nothing');
});

test('an undecided check fails', async () => {
  const model: OwnModel<readonly Json[]> = {
    name: 'log',
    functions: ['append', 'read'],
    initial: [],
    step: (state, { f, input }) => [
      f === 'read' ? { state, output: state } : { state: [...state, input] },
    ],
  };
  const appends = Array.from({ length: 30 }, (_, i): Call => ['append', i, new Error('timeout')]);
  const history = recordCalls(...appends, ['read', null, ['other']]);
  await expect(assertLinearizable(history, { model, budget: '20ms' })).rejects.toThrow('undecided');
});

test('mistakes of the test are type errors, and never violations', async () => {
  await expect(checkRegister(['raed', null, 1])).rejects.toThrow('has no function raed');
  await expect(checkRegister(['read', null, new Set()])).rejects.toThrow('an instance of Set');
  expect(() => recordCalls(['write', new Date(), 1])).toThrow('must be JSON');
  const locked = recordCalls(['acquire', null, null]);
  await expect(assertLinearizable(locked, { model: 'reentrant-mutex' })).rejects.toThrow(
    'pass { process }',
  );
  const model: OwnModel<Json[]> = {
    name: 'impure',
    functions: ['push'],
    initial: [],
    step: (state, { input }) => [{ state, output: state.push(input) }],
  };
  await expect(assertLinearizable(recordCalls(['push', 1, 1]), { model })).rejects.toThrow(
    'mutates',
  );
});

test.each([
  ['kv', 'put'],
  ['cas-register', 'write'],
] as const)('in the model %s, a delete that returns true has found the key', async (model, f) => {
  const check = (second: boolean) =>
    assertLinearizable(recordCalls([f, 1, 0], ['delete', null, true], ['delete', null, second]), {
      model,
    });
  await check(false);
  await expect(check(true)).rejects.toThrow('not linearizable');
});

test.each([
  [() => [{ state: 1, output: async () => false }], 'returns a promise'],
  [() => [{ state: 1, output: undefined }], 'output is undefined'],
  [() => [{ state: 1, applied: false }], 'no flag applied'],
  [() => [{ state: 1, output: 'OK' }], 'proves nothing'],
])('a model that would accept or reject anything never passes (%#)', async (step, message) => {
  const model = { name: 'm', functions: ['f'], initial: 0, step } as OwnModel<number>;
  await expect(assertLinearizable(recordCalls(['f', 1, 'OK']), { model })).rejects.toThrow(message);
});

test('a misspelled method is no unknown outcome', async () => {
  const typo = new TypeError('cache.sett is not a function');
  await expect(checkRegister(['write', 1, typo], ['read', null, null])).rejects.toThrow(typo);
});

/** Returns the warnings of a check that passes. */
async function warningsOf(...check: Parameters<typeof assertLinearizable>): Promise<string> {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  await assertLinearizable(...check);
  return warn.mock.calls.map(([message]) => message).join('\n');
}

test('a call that has finished is checked although the test did not await it', async () => {
  vi.useFakeTimers();
  const history = recordCalls(['put', 'a', undefined], ['get', null, 'a']);
  void history.record('get', null, async () => {
    for (let i = 0; i < 1000; i++) await Promise.resolve();
    return 'b';
  });
  await expect(assertLinearizable(history, { model: 'kv' })).rejects.toThrow('not linearizable');
});

test('pending calls cause a warning that lists them, or a failure with strict', async () => {
  const history = recordCalls(['enqueue', 1, undefined, 'jobs'], ['dequeue', null, 1, 'jobs']);
  expect(await warningsOf(history, { model: 'queue', strict: true })).toBe('');
  for (let i = 0; i < 7; i++)
    void history.record('enqueue', i, () => new Promise(() => {}), 'jobs');
  const listed = /7 calls never finished: enqueue 0 of jobs, .* and 2 more/;
  expect(await warningsOf(history, { model: 'queue' })).toMatch(listed);
  await expect(assertLinearizable(history, { model: 'queue', strict: true })).rejects.toThrow(
    listed,
  );
});

const tally: OwnModel<number> = {
  name: 'tally',
  functions: ['add', 'take', 'read'],
  initial: 0,
  step(sum, { f, input }) {
    if (f === 'take') return [{ state: Math.max(0, sum - 1), output: sum > 0 }];
    return [f === 'add' ? { state: sum + Number(input) } : { state: sum, output: sum }];
  },
};
const invariant: OwnModel<null> = {
  name: 'never negative',
  functions: ['add', 'read'],
  initial: null,
  step: (state, { f }) => [
    f === 'add' ? { state } : { state, output: (sum) => !(Number(sum) < 0) },
  ],
};
const FAILS = { isFailure: () => true };

test.each(['counter', tally, invariant] as readonly OwnModel<unknown>[])(
  'a history without a successful mutation never passes silently (%#)',
  async (model) => {
    const [read, error]: [Call, Error] = [['read', null, 0], new Error('pool is closed')];
    const failed = recordCalls(['add', 1, error, FAILS], ['add', 2, new Error('x'), FAILS], read);
    await expect(assertLinearizable(failed, { model })).rejects.toThrow(
      'state failed: add 1, add 2; the first error was pool is closed',
    );
    const unknown = recordCalls(['add', 1, error], ['add', 2, error, FAILS], read);
    expect(await warningsOf(unknown, { model })).toMatch(/known to have succeeded.*pool is closed/);
    await expect(assertLinearizable(unknown, { model, strict: true })).rejects.toThrow('add 1');
    const someSucceed = recordCalls(['add', 1, error, FAILS], ['add', 2, 0], ['read', null, 2]);
    expect(await warningsOf(someSucceed, { model, strict: true })).toBe('');
    const onlyReads = recordCalls(['read', null, error, FAILS], read);
    expect(await warningsOf(onlyReads, { model, strict: true })).toBe('');
  },
);

test('a refused call is no successful mutation', async () => {
  const down = new Error('down');
  const taken = recordCalls(['add', 1, down, FAILS], ['take', null, false]);
  await expect(assertLinearizable(taken, { model: tally })).rejects.toThrow('state failed');
  await expect(checkRegister(['write', 1, down, FAILS], ['cas', [1, 2], false])).rejects.toThrow(
    'state failed',
  );
});

test('a predicate receives only results that the service returned', async () => {
  const seen = new Set<string>();
  const model: OwnModel<{ readonly id: number } | null> = {
    name: 'tickets',
    functions: ['open', 'show'],
    initial: null,
    step(state, { f, input }) {
      const next = f === 'open' ? { id: Number(input) } : state;
      const output = (result: Json): boolean => {
        seen.add(JSON.stringify(result));
        return (result as { ticket: Json[] }).ticket[0] === defined(next ?? undefined, 'none').id;
      };
      return [{ state: next, output }];
    },
  };
  const history = recordCalls(['open', 4, { ticket: [4] }], ['show', null, { ticket: [4] }]);
  await assertLinearizable(history, { model });
  expect([...seen]).toEqual(['{"ticket":[4]}']);
});
