import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { writeJsonlLine } from '../../../checker/index.ts';
import {
  generateRegisterHistory,
  type GenerateOptions,
} from '../../../checker/testing/generate.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { BackgroundJudge, type BackgroundJudgeOptions } from './background-judge.ts';
import { judgeFile } from './judge.ts';
import { stripDurations } from './testing/untimed.ts';
import type { EstablishedViolation } from './live-judge.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-background-'));
afterAll(() => rmSync(directory, { recursive: true }));

const OPTIONS: GenerateOptions = {
  seed: 3,
  model: 'register',
  operations: 2_000,
  processes: 8,
  keys: 8,
};
const VALID = lines(OPTIONS);
const STALE = lines({ ...OPTIONS, plant: { kind: 'stale-read', at: 0.3 } });
/**
 * A history whose last read wrongly returns a frequently written value, so only a full search finds
 * it.
 */
const WRONG = corruptLastRead({ ...OPTIONS, keys: 1, operations: 6_000, values: 30 });

function corruptLastRead(options: GenerateOptions): readonly string[] {
  const events = generateRegisterHistory(options);
  const last = events.findLastIndex(({ type, f }) => type === 'ok' && f === 'read');
  const value = (Number(events[last]?.value) + 15) % 30;
  return events.map((event, i) => writeJsonlLine(i === last ? { ...event, value } : event));
}

function lines(options: GenerateOptions): readonly string[] {
  return generateRegisterHistory(options).map(writeJsonlLine);
}

let files = 0;
function setUpJudge(change: Partial<BackgroundJudgeOptions> = {}) {
  const path = join(directory, `${files++}.jsonl`);
  const notes: string[] = [];
  const judge = new BackgroundJudge({
    path,
    model: OPTIONS.model,
    note: (text) => void notes.push(text),
    ...change,
  });
  return { path, notes, judge };
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await setTimeout(5);
}

test('the background judge checks finished keys while the file grows and agrees with judgeFile', async () => {
  const { path, notes, judge } = setUpJudge();
  await using _judge = judge;
  const half = VALID.length / 2;
  // The judge may start before the file exists.
  writeFileSync(path, VALID.slice(0, half).join(''));
  await until(() => judge.counts.lines === half);
  appendFileSync(path, VALID.slice(half).join(''));
  for (const key of ['k0', 'k3', 'k5']) judge.markKeyFinished(key, VALID.length);
  await until(() => judge.counts.keysDecided === 3);
  expect(judge.counts).toMatchObject({ lines: VALID.length, keysOpen: 5, keysInvalid: 0 });
  const verdict = await judge.verdict();
  const { verdict: whole } = await judgeFile(path, { model: OPTIONS.model });
  expect(stripDurations(verdict)).toEqual(stripDurations(whole));
  expect([verdict.valid, notes]).toEqual([true, []]);
});

test('with isWatching, the background judge finds a violation on an unfinished key', async () => {
  const { path, judge } = setUpJudge({ isWatching: true });
  await using _judge = judge;
  writeFileSync(path, STALE.join(''));
  await until(() => judge.violated.aborted);
  const verdict = await judge.verdict();
  const [failure] = verdict.failures;
  // The explanation made during the run may be shorter, but must name the same read.
  const read = (sentence = ''): string =>
    defined(/^read of .* returned \d+/.exec(sentence)?.[0], sentence);
  expect(judge.violation?.key).toBe(failure?.key);
  expect(read(judge.violation?.sentence)).toBe(read(failure?.sentence));
  expect(verdict).toMatchObject({ valid: false, keys: { total: 8, invalid: 1 } });
});

test('without isWatching, the background judge reports no violation before its verdict', async () => {
  const { path, judge } = setUpJudge();
  await using _judge = judge;
  writeFileSync(path, STALE.join(''));
  expect(await judge.verdict()).toMatchObject({ valid: false });
  expect(judge.violated.aborted).toBe(false);
});

test('an announced violation does not affect the run, and survives an interruption', async () => {
  const announced: EstablishedViolation[] = [];
  const { path, judge } = setUpJudge({ onViolation: (one) => void announced.push(one) });
  await using _judge = judge;
  writeFileSync(path, STALE.join(''));
  await until(() => announced.length > 0);
  // A run that knows of a violation would omit a part of its audit.
  expect([judge.hasViolation, judge.violated.aborted]).toEqual([false, false]);
  const { valid, failures } = await judge.verdict({ signal: AbortSignal.abort() });
  expect([valid, announced]).toMatchObject([false, [{ key: failures[0]?.key }]]);
});

test.each([
  [STALE, 1],
  [VALID, 0],
])('the final check announces a violation, and only that (%#)', async (history, count) => {
  let announced = 0;
  const { path, judge } = setUpJudge({ onViolation: () => void announced++ });
  await using _judge = judge;
  writeFileSync(path, history.join(''));
  await judge.verdict();
  expect(announced).toBe(count);
});

test('an interrupted background judge reports unchecked keys as unknown', async () => {
  const { path, judge } = setUpJudge();
  await using _judge = judge;
  writeFileSync(path, VALID.join(''));
  const verdict = await judge.verdict({ signal: AbortSignal.abort() });
  expect(verdict).toMatchObject({ valid: 'unknown', unknown: expect.arrayContaining([]) });
  expect(new Set(verdict.unknown.map(({ reason }) => reason))).toEqual(new Set(['interrupted']));
});

test.runIf(process.platform === 'linux')(
  'the background judge runs at a lower priority than the clients',
  async () => {
    await using _judge = setUpJudge().judge;
    // In /proc/PID/stat, the nice value is the 17th field after the name in parentheses.
    const nice = (thread: string): number => {
      try {
        const stat = readFileSync(`/proc/self/task/${thread}/stat`, 'latin1');
        return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[16]);
      } catch {
        // The thread belonged to another test and has exited since it was listed.
        return NaN;
      }
    };
    const own = nice(String(process.pid));
    const lower = Math.min(19, own + 5);
    await until(() => readdirSync('/proc/self/task').some((thread) => nice(thread) === lower));
    expect(nice(String(process.pid)), "the main thread's priority is unchanged").toBe(own);
  },
);

describe('failures of the background thread', () => {
  test.each([
    ['an error', new URL('./testdata/failing-worker.ts', import.meta.url), 'planted in the thread'],
    ['a full heap', new URL('./testdata/hungry-worker.ts', import.meta.url), 'memory limit'],
    ['a missing program', new URL('file:///nowhere/worker.ts'), 'nowhere'],
  ])('the history is still checked after the thread fails with %s', async (_, program, why) => {
    const { path, judge, notes } = setUpJudge({ program, heapMebibytesMax: 32 });
    await using _judge = judge;
    writeFileSync(path, STALE.join(''));
    expect(await judge.verdict()).toMatchObject({ valid: false, keys: { invalid: 1 } });
    expect(notes).toEqual([expect.stringContaining(why)]);
  });

  test('with isWatching, a violation after the failure still ends the run', async () => {
    const program = new URL('file:///nowhere/worker.ts');
    const { path, judge, notes } = setUpJudge({ program, isWatching: true });
    await using _judge = judge;
    writeFileSync(path, STALE.slice(0, 10).join(''));
    await until(() => notes.length > 0);
    appendFileSync(path, STALE.slice(10).join(''));
    await until(() => judge.violated.aborted || notes.length > 1);
    expect(notes).toEqual([expect.stringContaining('live checking stopped')]);
    expect((await judge.verdict()).failures).toMatchObject([{ key: judge.violation?.key }]);
  });

  test('the verdict is unknown if the thread fails and the check is interrupted before reading', async () => {
    const program = new URL('./testdata/failing-worker.ts', import.meta.url);
    const { path, judge } = setUpJudge({ program });
    await using _judge = judge;
    writeFileSync(path, VALID.join(''));
    expect((await judge.verdict({ signal: AbortSignal.abort() })).valid).toBe('unknown');
  });

  test.each([false, true])(
    'a stuck thread does not prevent a verdict (interrupted: %s)',
    async (isInterrupted) => {
      const program = new URL('./testdata/stuck-worker.ts', import.meta.url);
      const { path, judge, notes } = setUpJudge({ program, patienceNs: SECOND / 20 });
      await using _judge = judge;
      writeFileSync(path, STALE.join(''));
      const interruption = new AbortController();
      const options = isInterrupted ? { signal: interruption.signal } : { budgetNs: SECOND };
      const verdict = judge.verdict(options);
      if (isInterrupted) interruption.abort();
      expect((await verdict).valid).toBe(isInterrupted ? 'unknown' : false);
      expect(notes).toEqual([expect.stringContaining('stuck')]);
    },
  );

  test('a malformed history that fails the thread is rejected with GONG-E103', async () => {
    const { path, judge, notes } = setUpJudge();
    await using _judge = judge;
    writeFileSync(path, VALID.toSpliced(5, 1).join(''));
    await expect(judge.verdict()).rejects.toMatchObject({ code: 'GONG-E103' });
    expect(notes).toEqual([expect.stringContaining('6, expected 5')]);
  });

  describe.each([true, false])(
    'a violation that the thread reported before it failed (watching: %s)',
    (isWatching) => {
      const program = new URL('./testdata/forgetful-worker.ts', import.meta.url);
      async function startAfterViolation() {
        const { path, judge } = setUpJudge({ program, isWatching });
        writeFileSync(path, WRONG.join(''));
        judge.markKeyFinished('k0', WRONG.length);
        if (isWatching) await until(() => judge.violated.aborted);
        return judge;
      }

      test('the violation counts even if the budget is too small to find it again', async () => {
        await using judge = await startAfterViolation();
        const verdict = await judge.verdict({ budgetNs: 0, memoryBytesMax: 0 });
        expect(verdict).toMatchObject({
          valid: false,
          keys: { total: 1, valid: 0, invalid: 1, unknown: 0 },
          failures: [{ key: 'k0' }],
          unknown: [],
        });
      });

      test('the violation counts even if the check is interrupted before the file is read', async () => {
        await using judge = await startAfterViolation();
        const verdict = await judge.verdict({ signal: AbortSignal.abort() });
        expect(verdict).toMatchObject({ valid: false, keys: { total: 1, invalid: 1 } });
      });

      test('the violation is counted once when the complete file is rechecked', async () => {
        await using judge = await startAfterViolation();
        const verdict = await judge.verdict();
        expect(verdict).toMatchObject({ valid: false, keys: { total: 1, invalid: 1 } });
      });
    },
  );
});
