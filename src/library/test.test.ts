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

test('a delete that returns true has found the key', async () => {
  const check = (second: boolean) =>
    assertLinearizable(
      recordCalls(['put', 1, 0], ['delete', null, true], ['delete', null, second]),
      { model: 'kv' },
    );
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
