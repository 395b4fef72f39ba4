import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeJsonlLine, type HistoryEvent } from '../../../checker/index.ts';
import {
  generateRegisterHistory,
  type GenerateOptions,
} from '../../../checker/testing/generate.ts';
import { UserError } from '../../lib/user-error.ts';
import { explainVerdict } from '../../report/verdicts/index.ts';
import { judgeFile, type JudgeOptions } from './judge.ts';
import { REPORTED_FAILURES_MAX } from './failure-selection.ts';
import { type JudgeVerdict, failuresInOrder } from '../../results/verdict.ts';

const TESTDATA = fileURLToPath(new URL('../../../checker/testdata/', import.meta.url));
let directory = '';
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'gong-judge-'));
});
afterAll(async () => {
  await rm(directory, { recursive: true });
});

let files = 0;
async function file(text: string): Promise<string> {
  const path = join(directory, `${++files}.jsonl`);
  await writeFile(path, text);
  return path;
}

function text(events: readonly HistoryEvent[]): string {
  return events.map(writeJsonlLine).join('');
}

async function judge(events: string, options: JudgeOptions = {}): Promise<JudgeVerdict> {
  return (await judgeFile(await file(events), options)).verdict;
}

async function catchJudgeError(events: string, options: JudgeOptions = {}): Promise<unknown> {
  return judge(events, options).catch((cause: unknown) => cause);
}

/** A history with eight similar keys. */
const KEYS: GenerateOptions = {
  seed: 5,
  model: 'cas-register',
  operations: 800,
  processes: 8,
  keys: 8,
  isCasObserved: true,
};

/** A history that is hard to refute: few values, many clients, crashes. */
const HARD: GenerateOptions = {
  seed: 11,
  model: 'cas-register',
  operations: 3_000,
  processes: 40,
  crashRate: 0.05,
  values: 5,
};

function withUnwrittenRead(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  // Let the last read return a value that nobody wrote.
  const last = events.findLastIndex((event) => event.type === 'ok' && event.f === 'read');
  return events.map((event, i) => (i === last ? { ...event, value: 99 } : event));
}

test('every key of a valid history has a verified witness', async () => {
  const { verdict } = await judgeFile(await file(text(generateRegisterHistory(KEYS))));
  expect(verdict).toMatchObject({
    schema: 1,
    valid: true,
    model: 'cas-register',
    keys: { total: 8, valid: 8, invalid: 0, unknown: 0 },
    witnessesVerified: 8,
    torn: false,
    failures: [],
    unknown: [],
  });
  expect(explainVerdict(verdict)).toMatch(/^LINEARIZABLE\n/);
});

test('the verdict identifies a single stale read among many keys, and the value that it missed', async () => {
  const plant = { kind: 'stale-read', at: 0.7 } as const;
  const verdict = await judge(text(generateRegisterHistory({ ...KEYS, plant })));
  expect(verdict).toMatchObject({ valid: false, keys: { valid: 7, invalid: 1, unknown: 0 } });
  const [failure] = verdict.failures;
  expect(failure?.couldNotPlace.id).toBe(failure?.staleReads[0]?.read.id);
  expect(failure?.sentence).toMatch(/^read .*\bk\d/);
  const explained = explainVerdict(verdict);
  expect(explained).toMatch(/^NOT LINEARIZABLE\n/);
  expect(explained).toContain(failure?.sentence);
  expect(explained.split('\n').length).toBeLessThan(40);
  // The verdict survives JSON: it has no Infinity and no undefined.
  expect(JSON.parse(JSON.stringify(verdict))).toEqual(verdict);
});

test('the key with the worst stale read is listed and explained first, however many keys are invalid', async () => {
  // Every key has the same violation, but the read of the last key is the stalest.
  const events = Array.from({ length: 120 }, (_, i): readonly HistoryEvent[] => {
    const late = i === 119 ? 5_000_000_000 : 0;
    return [
      ['write', 1],
      ['write', 2],
      ['read', 1],
    ].flatMap(([f, value], j): readonly HistoryEvent[] => {
      const index = 6 * i + 2 * j;
      const time = index * 1_000_000 + (f === 'read' ? late : 0);
      const event = { index, time, process: 0, f: String(f), key: `k${i}`, value: Number(value) };
      return [
        { ...event, type: 'invoke', value: f === 'read' ? null : event.value },
        { ...event, type: 'ok', index: index + 1 },
      ];
    });
  });
  const verdict = await judge(text(events.flat()));
  expect(verdict).toMatchObject({ keys: { invalid: 120 }, stale: { total: 120 } });
  expect(verdict.stale.worst?.read.key).toBe('k119');
  expect(verdict.failures).toHaveLength(REPORTED_FAILURES_MAX);
  expect(verdict.failures.slice(-2).map(({ key }) => key)).toEqual(['k98', 'k119']);
  const inOrder = failuresInOrder(verdict).map(({ key }) => key);
  expect(inOrder.slice(0, 3)).toEqual(['k119', 'k0', 'k1']);
  expect(new Set(inOrder).size).toBe(REPORTED_FAILURES_MAX);
  const explained = explainVerdict(verdict).split('\n');
  expect(explained.filter((line) => line.startsWith('read of key'))).toEqual([
    expect.stringContaining('of key k119 '),
    expect.stringContaining('of key k119 '),
  ]);
  // Each of the other invalid keys gets one line.
  const others = explained.slice(explained.findIndex((line) => line.startsWith('  k0 ')));
  expect(others[0]).toMatch(/^ {2}k0 {2}line 5: /);
  expect(others[8]).toContain('111');
});

test('control characters in a key are escaped in the explanation', async () => {
  const key = 'a\u001b[2Jb\nc\u202e\u0000';
  const steps = [['write', 'x'] as const, ['write', 2] as const, ['read', 'x'] as const];
  const events = steps.flatMap(([f, value], i): readonly HistoryEvent[] => {
    const event = { index: 2 * i, time: i, process: 0, f, key, value };
    return [
      { ...event, type: 'invoke', value: f === 'read' ? null : value },
      { ...event, type: 'ok', index: 2 * i + 1 },
    ];
  });
  const verdict = await judge(text(events));
  expect(verdict.failures[0]?.key).toBe(key);
  const explained = explainVerdict(verdict);
  // oxlint-disable-next-line no-control-regex -- control characters are what it is about
  expect(explained).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u202e]/);
  expect(explained).toContain('a\\u001b[2Jb\\u000ac\\u202e\\u0000');
});

test('the explanation uses the singular for one operation, key or witness', async () => {
  const events = [
    { index: 0, time: 0, process: 0, type: 'invoke', f: 'write', value: 1 },
    { index: 1, time: 1, process: 0, type: 'ok', f: 'write', value: 1 },
    { index: 2, time: 2, process: 0, type: 'invoke', f: 'read', value: null },
    { index: 3, time: 3, process: 0, type: 'ok', f: 'read', value: null },
  ] as const;
  const one = explainVerdict(await judge(text(events.slice(0, 2)), { isVerified: false }));
  expect(one).toMatch(/\b1 operation\b.*\b1 key\b/);
  expect(one).toMatch(/\b1 witness\b/);
  const unwritten = [
    { ...events[2], index: 0 },
    { ...events[3], index: 1, value: 7 },
  ];
  expect(explainVerdict(await judge(text(unwritten)))).toContain('(1 operation)');
});

describe('faults that are active during a violation', () => {
  const at = (index: number, rest: Partial<HistoryEvent>): HistoryEvent => ({
    index,
    time: index * 1_000_000,
    type: 'ok',
    process: 0,
    f: 'read',
    value: null,
    ...rest,
  });
  const nemesis = (index: number, f: string, value: HistoryEvent['value']): HistoryEvent =>
    at(index, { process: 'nemesis', type: 'info', f, value });
  const events = [
    nemesis(0, 'kill', { phase: 'start', fault: 1, shape: 'one', victims: ['n3'] }),
    nemesis(1, 'kill', { phase: 'heal', fault: 1 }),
    at(2, { type: 'invoke', f: 'write', value: 1 }),
    at(3, { f: 'write', value: 1 }),
    nemesis(4, 'partition', { phase: 'start', fault: 2, shape: 'one', victims: ['n1', 7] }),
    nemesis(5, 'clock', 'some other tool says: start'),
    nemesis(6, 'pause', { phase: 'heal', fault: 9 }),
    nemesis(7, 'pause', null),
    at(8, { type: 'invoke' }),
    at(9, {}),
    nemesis(10, 'partition', { phase: 'heal', fault: 2 }),
  ];

  test('the verdict lists active faults and ignores the nemesis events of other tools', async () => {
    const verdict = await judge(text(events));
    expect(verdict.failures[0]?.duringFaults).toEqual([
      {
        kind: 'partition',
        shape: 'one',
        victims: ['n1'],
        start: 4,
        heal: 10,
        startTime: 4_000_000,
        healTime: 10_000_000,
      },
    ]);
    expect(explainVerdict(verdict)).toContain('partition:one');
  });
});

describe('errors in the input', () => {
  const good = text(
    generateRegisterHistory({ seed: 1, model: 'register', operations: 20, processes: 2 }),
  );
  const lines = good.split('\n');

  test.each([
    ['a broken line', lines.with(6, '{"index":6,"time"').join('\n'), 'GONG-E102', ':7: '],
    ['a missing line', lines.toSpliced(2, 1).join('\n'), 'GONG-E103', ':3: '],
    [
      'a completion without an invocation',
      '{"index":0,"time":0,"type":"ok","process":0,"f":"read","value":1}\n',
      'GONG-E103',
      ':1: ',
    ],
    ['a line of 10 MB', `${lines[0]}\n"${'x'.repeat(10_000_000)}"\n`, 'GONG-E102', ':2: '],
    [
      'a CAS whose value is not a pair',
      '{"index":0,"time":0,"type":"invoke","process":0,"f":"cas","value":1}\n',
      'GONG-E104',
      ':1: cas',
    ],
    [
      'functions that no model has',
      '{"index":0,"time":0,"type":"invoke","process":0,"f":"shove","value":1}\n',
      'GONG-E106',
      'shove',
    ],
  ])('a history with %s is rejected with the file and line', async (_, events, code, what) => {
    const error = await catchJudgeError(events);
    expect(error).toBeInstanceOf(UserError);
    expect(error).toMatchObject({ kind: 'usage', code, message: expect.stringContaining(what) });
    expect(error).toMatchObject({ message: expect.stringContaining('.jsonl:') });
  });

  test('the error for functions that no model supports lists the functions of each model', async () => {
    const invoke = (index: number, f: string): string =>
      `{"index":${index},"time":0,"type":"invoke","process":${index},"f":"${f}","value":1}\n`;
    const foreign = await catchJudgeError(invoke(0, 'read') + invoke(1, 'shove'));
    expect(foreign).toMatchObject({
      code: 'GONG-E106',
      message: expect.stringMatching(/ shove$/),
      why: expect.stringContaining(
        'read, shove; register supports read, write; cas-register supports read, write, cas',
      ),
      fix: expect.stringContaining('one model'),
    });
    const mixed = await catchJudgeError(invoke(0, 'read') + invoke(1, 'put'));
    expect(mixed).toMatchObject({
      message: expect.stringMatching(/read, put$/),
      fix: expect.stringContaining('separately'),
    });
    // Choosing a model would not help, so it is not suggested.
    const named = await catchJudgeError(invoke(0, 'shove'), { model: 'kv' });
    expect(named).toMatchObject({ code: 'GONG-E104' });
    expect(foreign).not.toMatchObject({ fix: expect.stringContaining('--model') });
  });

  test('a missing file or an unknown model is rejected', async () => {
    const absent = join(directory, 'absent.jsonl');
    await expect(judgeFile(absent)).rejects.toMatchObject({ code: 'GONG-E101' });
    expect(await catchJudgeError(good, { model: 'regster' })).toMatchObject({
      code: 'GONG-E105',
      why: expect.stringContaining('register, cas-register, kv'),
    });
  });

  test('a torn last line is ignored and the rest of the history is checked', async () => {
    const whole = await judge(good);
    const torn = await judge(good.slice(0, -20));
    expect(whole.torn).toBe(false);
    expect(torn).toMatchObject({ valid: true, torn: true });
    expect(torn.operations + torn.failed).toBe(whole.operations + whole.failed);
  });
});

test('an empty history is accepted with the headline NOTHING PROVED', async () => {
  const verdict = await judge('');
  expect(verdict).toMatchObject({ valid: true, operations: 0, completed: 0, keys: { total: 0 } });
  expect(explainVerdict(verdict)).toMatch(/^NOTHING PROVED/);
});

describe('incomplete checks', () => {
  const hard = text(generateRegisterHistory({ ...HARD, plant: { kind: 'lost-write', at: 0.5 } }));

  test('the verdict is unknown when the time budget runs out', async () => {
    let time = 0;
    const verdict = await judge(hard, { budgetNs: 1_000, now: () => (time += 400) });
    expect(verdict).toMatchObject({ valid: 'unknown', unknown: [{ key: null, reason: 'time' }] });
    expect(explainVerdict(verdict)).toContain('time budget');
    const [open] = verdict.unknown;
    expect(open?.completions).toBe(verdict.completed);
    expect(open?.completionsProven).toBeLessThan(verdict.completed);
    expect(verdict.engines).toEqual({ [open?.engine ?? '']: 1 });
    expect(explainVerdict(verdict)).toMatch(
      new RegExp(`${open?.engine} .*${open?.completionsProven} of ${verdict.completed}`),
    );
  });

  test('the verdict is unknown when the memory budget runs out', async () => {
    const verdict = await judge(hard, { memoryBytesMax: 10_000 });
    expect(verdict).toMatchObject({ valid: 'unknown', unknown: [{ key: null, reason: 'memory' }] });
  });

  test('the verdict is unknown when the check is interrupted', async () => {
    const controller = new AbortController();
    const verdict = await judge(text(generateRegisterHistory(KEYS)), {
      signal: controller.signal,
      // Use no workers, which might finish more keys before the main thread counts the third.
      threads: { threads: 0 },
      onProgress: ({ keysDecided }) => {
        if (keysDecided === 3) controller.abort();
      },
    });
    expect(verdict).toMatchObject({ valid: 'unknown', keys: { total: 8, valid: 3, unknown: 5 } });
    expect(verdict.unknown[0]?.reason).toBe('interrupted');
  });

  test('the verdict is unknown when reading the file is interrupted', async () => {
    const path = await file(text(generateRegisterHistory(KEYS)));
    const cut = await judgeFile(path, { signal: AbortSignal.abort() });
    expect(cut).toMatchObject({ verdict: { valid: 'unknown', torn: false } });
    expect(await judgeFile(path)).toMatchObject({ verdict: { valid: true } });
  });

  test('the verdict is invalid if a violation was found before the interruption', async () => {
    // A never-written value is detected before the search begins.
    const events = withUnwrittenRead(generateRegisterHistory(KEYS));
    const controller = new AbortController();
    const verdict = await judge(text(events), {
      signal: controller.signal,
      onProgress: ({ keysInvalid }) => {
        if (keysInvalid > 0) controller.abort();
      },
    });
    expect(verdict.valid).toBe(false);
    expect(verdict.keys.invalid).toBe(1);
    expect(verdict.keys.valid + verdict.keys.unknown).toBe(7);
  });
});

test('the model is inferred from the functions in the history', async () => {
  const guesses = ['register-valid', 'cas-register-valid', 'kv-valid'].map(async (name) => {
    const { verdict } = await judgeFile(`${TESTDATA}${name}.jsonl`);
    return verdict.model;
  });
  expect(await Promise.all(guesses)).toEqual(['register', 'cas-register', 'kv']);
});
