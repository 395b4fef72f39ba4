import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  checkKey,
  type HistoryEvent,
  type Json,
  modelOf,
  type OwnModel,
  pair,
  writeJsonlLine,
} from '../../../checker/index.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { assert, defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { explainVerdict } from '../../report/verdicts/index.ts';
import { failuresInOrder, type JudgeVerdict } from '../../results/verdict.ts';
import { judgeFile } from './judge.ts';
import { withOptionalWorkLimit } from './model-watchdog.ts';
import { RACING_SERVICES, simulateService } from './testing/racing-services.ts';

const WALLET = defined(RACING_SERVICES[0], 'no service').model as unknown as OwnModel<number>;
const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };

async function judge<State>(
  own: OwnModel<State>,
  events: readonly HistoryEvent[],
): Promise<JudgeVerdict> {
  using project = new ScratchProject();
  const file = path.join(project.root, 'history.jsonl');
  writeFileSync(file, events.map(writeJsonlLine).join(''));
  return (await judgeFile(file, { model: modelOf(own), isHinting: false, now: () => 0 })).verdict;
}

/** Parses the events `PROCESS F VALUE`. Those of a process are invocations and completions in turn. */
function parseEvents(...keys: readonly string[]): readonly HistoryEvent[] {
  const open = new Set<number>();
  return keys
    .flatMap((text, key) => text.split('; ').map((event) => [`k${key}`, ...event.split(' ')]))
    .map(([key = '', name, f = '', text = 'null'], index) => {
      const process = Number(name);
      const type = open.delete(process) ? 'ok' : 'invoke';
      if (type === 'invoke') open.add(process);
      return {
        index,
        time: index * MILLISECOND,
        type,
        process,
        f,
        key,
        value: JSON.parse(text) as Json,
      };
    });
}

const DEPOSIT = '0 deposit 14; 0 deposit true';
const OVERDRAFT = `${DEPOSIT}; 1 withdraw 9; 2 withdraw 12; 2 withdraw true; 0 get; 0 get -7; 1 withdraw true`;
const INVENTED = `${DEPOSIT}; 0 get; 0 get 99`;

test('an overdraft is explained by the state before, both withdrawals and the possible results', async () => {
  const text = explainVerdict(await judge(WALLET, parseEvents(OVERDRAFT)));
  expect(text.split('\n\n')[2]?.split('\n')).toEqual([
    '  state before  14',
    '  changes       line 4  withdraw 12 → true  (state 2; overlaps line 3)',
    '                line 3  withdraw 9 → true   (not yet applied; overlaps lines 4, 6)',
    '  impossible    line 6  get → -7',
    '  possible      2',
    '  clue          line 3 (withdraw 9 → true) and line 4 (withdraw 12 → true) overlapped; each is legal in state 14, but not after the other',
  ]);
  expect(text).toMatch(/ounterexample \(\d+ operations?\):[^]*line 6: get of k0 → -7/);
});

test('the key that explains most comes first, and the stored order stays that of the history', async () => {
  const verdict = await judge(WALLET, parseEvents(INVENTED, OVERDRAFT, INVENTED));
  expect(verdict.failures.map(({ key }) => key)).toEqual(['k0', 'k1', 'k2']);
  expect(failuresInOrder(verdict).map(({ key }) => key)).toEqual(['k1', 'k0', 'k2']);
});

test('a history file has no data on faults, so only the failure of all keys is remarked on', async () => {
  const all = explainVerdict(await judge(WALLET, parseEvents(INVENTED, INVENTED)));
  expect(all).toMatch(/all 2 keys failed.*client/);
  expect(all).not.toMatch(/\b(fault|race)/);
  expect(explainVerdict(await judge(WALLET, parseEvents(INVENTED, DEPOSIT)))).not.toContain(
    'client',
  );
});

test('the possible results of an operation leave it the effect that another one needs', async () => {
  const jobs = defined(
    RACING_SERVICES.find(({ model }) => model.name === 'jobs'),
    'no service',
  );
  const submitted = '0 submit "a"; 0 submit; 0 submit "b"; 0 submit';
  const events = parseEvents(`${submitted}; 1 claim; 2 claim; 2 claim "b"; 1 claim "b"`);
  const verdict = await judge(jobs.model, events);
  expect(verdict.failures[0]?.explanation?.possibleResults).toEqual(['"a"']);
  expect(verdict.failures[0]?.explanation?.before).toBe('["a","b"]');
  expect(verdict.failures[0]?.sentence).toContain('returned "b", expected "a"');
  expect(explainVerdict(verdict)).toContain(
    'line 5 (claim → "b") and line 6 (claim → "b") overlapped',
  );
});

test('unlisted changes are counted where they occur, so that each state follows from its row', async () => {
  const deposits = [1, 2, 3, 4, 5, 6, 7].map((n) => `0 deposit ${n}; 0 deposit true`).join('; ');
  const events = parseEvents(
    `1 deposit 100; 2 deposit 200; 1 deposit true; 2 deposit true; ${deposits}; 0 get; 0 get 128`,
  );
  const text = explainVerdict(await judge(WALLET, events));
  expect(text).toMatch(/state 300.*\n +… 3 other changes\n.*deposit 4 .*state 310/);
});

test('a large state is shown as its change, and control characters are escaped', async () => {
  const model: OwnModel<Record<string, Json>> = {
    name: 'settings',
    functions: ['set', 'get'],
    initial: Object.fromEntries(Array.from({ length: 99 }, (_, i) => [`option${i}`, 0])),
    step: (state, { f, input }) =>
      f === 'set'
        ? [{ state: { ...state, 'a\u001B': input } }]
        : [{ state, output: state['a\u001B'] ?? 0 }],
  };
  const text = explainVerdict(await judge(model, parseEvents('0 set 1; 0 set 1; 0 get; 0 get 0')));
  expect(text).toContain(String.raw`(a\u001b: absent → 1)`);
  expect(text).not.toContain('option98');
});

test('for at least four of five services, the clue of the first key names operations that raced', async () => {
  const missed: string[] = [];
  for (const service of RACING_SERVICES) {
    // Concurrent submissions make the search of a custom queue exponential.
    const operations = service.model.name === 'jobs' ? 10 : 40;
    const { events, races } = simulateService(service, { seed: 1, keys: 8, operations });
    const [failure] = failuresInOrder(await judge(service.model, events));
    const { clue } = defined(failure?.explanation, `no explanation if ${service.race}`);
    const named = clue?.type === 'lost' ? [clue.operation, ...clue.overlapping] : clue?.operations;
    if (!races.some((race) => race.every((line) => named?.some((one) => one.line === line))))
      missed.push(service.race);
  }
  expect(missed.length, missed.join('; ')).toBeLessThanOrEqual(1);
});

describe('a model that fails only in the explanation does not change the verdict', () => {
  // Only the search for a lost change withdraws from an empty wallet.
  const paired = pair(parseEvents(`${DEPOSIT}; 0 withdraw 5; 0 withdraw true; 0 get; 0 get 99`));
  assert('history' in paired, 'the history is malformed');
  const failWith = (fail: () => void): OwnModel<number> => ({
    ...WALLET,
    step(balance, call) {
      if (balance === 0 && call.f === 'withdraw' && isExplaining) fail();
      return WALLET.step(balance, call);
    },
  });
  let isExplaining = false;
  const check = (own: OwnModel<number>, limitNs: number, times = 1) => {
    const watch = withOptionalWorkLimit(undefined, limitNs);
    const model = modelOf(own, {
      ...watch,
      runOptional(work) {
        isExplaining = true;
        try {
          return watch.runOptional?.(work);
        } finally {
          isExplaining = false;
        }
      },
    });
    return Array.from({ length: times }, () =>
      checkKey(paired.history.operations, model, UNLIMITED),
    );
  };

  test('if a step throws, the rest of the explanation remains', () => {
    let throws = 0;
    const model = failWith(() => {
      throw new Error(`failure ${++throws}`);
    });
    expect(check(model, 1e12)).toMatchObject([
      { valid: false, explanation: { possibleResults: ['9'] } },
    ]);
    expect(throws).toBeGreaterThan(0);
  });

  test('if describe throws', () => {
    const describeState = (balance: number): string =>
      isExplaining ? `${BigInt(0.5)}` : `${balance}`;
    const [verdict] = check({ ...WALLET, describe: describeState }, 1e12);
    expect(verdict).toMatchObject({ valid: false, counterexample: expect.anything() });
    expect(verdict).not.toHaveProperty('explanation');
  });

  test('if a step hangs, later keys are not explained', () => {
    let hangs = 0;
    const model = failWith(() => {
      for (hangs++; ;);
    });
    for (const verdict of check(model, 200 * MILLISECOND, 3)) {
      expect(verdict.valid).toBe(false);
      expect(verdict).not.toHaveProperty('explanation');
    }
    expect(hangs).toBeLessThanOrEqual(1);
  });
});
