import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { MODELS, writeJsonlLine, type HistoryEvent } from '../../../checker/index.ts';
import {
  generateRegisterHistory,
  type GenerateOptions,
} from '../../../checker/testing/generate.ts';
import { defined } from '../../lib/assert.ts';
import { judgeFile } from './judge.ts';
import { LiveJudge, type LiveCheckResourceLimits, type FirstLiveViolation } from './live-judge.ts';
import { stripDurations } from './testing/untimed.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';

const TESTDATA = fileURLToPath(new URL('../../../checker/testdata/', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'gong-live-'));
afterAll(() => rmSync(directory, { recursive: true }));

const UNLIMITED = { budgetNs: 1e15, memoryBytesMax: 2 ** 30, now: () => performance.now() * 1e6 };

interface FeedOptions {
  readonly model: string;
  /** The sizes of the chunks in which the file arrives, used cyclically. */
  readonly chunks: readonly number[];
  /**
   * How many lines after its last invocation a key is reported as finished; undefined means never.
   */
  readonly delay: (key: string) => number | undefined;
  readonly isWatching?: boolean;
  readonly isPreviewing?: boolean;
  readonly limits?: Partial<LiveCheckResourceLimits>;
  readonly keyNs?: number;
}

interface LiveResult {
  readonly verdict: JudgeVerdict;
  readonly decidedBefore: number;
  readonly violations: readonly FirstLiveViolation[];
  readonly previews: number;
}

/** Feeds a history to the live judge chunk by chunk, as a run would write it. */
async function judgeLive(text: string, feeding: FeedOptions): Promise<LiveResult> {
  const { model, chunks, delay, isWatching = false, limits = {}, keyNs = 1e15 } = feeding;
  const violations: FirstLiveViolation[] = [];
  let previews = 0;
  const judge = new LiveJudge({
    model: defined(MODELS.get(model), 'a model'),
    now: UNLIMITED.now,
    limits,
    isWatching,
    onViolation: (violation) => void violations.push(violation),
    onPreview: () => void previews++,
  });
  const ends = new Map<string, number>();
  const lines = text.split('\n');
  for (const [i, line] of lines.entries()) {
    const key = /"type":"invoke".*"key":"([^"]+)"/.exec(line)?.[1];
    if (key !== undefined) ends.set(key, i + 1 + (delay(key) ?? Infinity));
  }
  const bytes = Buffer.from(text);
  let written = 0;
  for (let offset = 0, i = 0; offset < bytes.length; i++) {
    const size = chunks[i % chunks.length] ?? 1;
    const chunk = bytes.subarray(offset, offset + size);
    offset += size;
    // A key may be reported as finished before or after its last line was read.
    const reportFinishedKeys = (): void => {
      for (const [key, line] of ends) {
        if (line > written) continue;
        judge.markKeyFinished(key, line);
        ends.delete(key);
      }
    };
    if (i % 2 === 0) {
      written += chunk.toString('latin1').split('\n').length - 1;
      reportFinishedKeys();
      judge.pushChunk(chunk);
    } else {
      judge.pushChunk(chunk);
      written += chunk.toString('latin1').split('\n').length - 1;
      reportFinishedKeys();
    }
    for (const _ of judge.checkFinishedKeys(keyNs));
    if (isWatching) for (const _ of judge.checkUnfinishedKeys());
    else if (feeding.isPreviewing === true) for (const _ of judge.previewIdleKeys(() => false));
  }
  const decidedBefore = judge.counts.keysDecided;
  const verdict = await judge.finish(UNLIMITED);
  return { verdict, decidedBefore, violations, previews };
}

let files = 0;
async function judgeWhole(text: string, model: string): Promise<JudgeVerdict> {
  const path = join(directory, `${files++}.jsonl`);
  writeFileSync(path, text);
  const { verdict } = await judgeFile(path, { model, budgetNs: UNLIMITED.budgetNs });
  rmSync(path);
  return verdict;
}

/** Adds two faults to a history: one that heals, and one that lasts to the end. */
function withFaults(events: readonly HistoryEvent[], at: readonly number[]): HistoryEvent[] {
  const all: Omit<HistoryEvent, 'index'>[] = [...events];
  const nemesis = (f: string, value: HistoryEvent['value'], where: number): void => {
    const time = all[where]?.time ?? 0;
    all.splice(where, 0, { time, type: 'info', process: 'nemesis', f, value });
  };
  const [start = 0, heal = 0, last = 0] = at.toSorted((a, b) => a - b);
  nemesis('kill', { phase: 'start', fault: 1, victims: ['n1'] }, last);
  nemesis('partition', { phase: 'heal', fault: 0 }, heal);
  nemesis('partition', { phase: 'start', fault: 0, shape: 'one', victims: ['n2'] }, start);
  return all.map((event, index) => ({ ...event, index }));
}

const history = fc
  .record({
    seed: fc.integer({ min: 0, max: 1e9 }),
    model: fc.constantFrom('register', 'cas-register', 'kv'),
    operations: fc.integer({ min: 1, max: 160 }),
    processes: fc.integer({ min: 1, max: 8 }),
    keys: fc.integer({ min: 1, max: 12 }),
    crashRate: fc.constantFrom(0, 0.05),
    isCasObserved: fc.boolean(),
    values: fc.constantFrom({}, { values: 4 }),
    plant: fc.constantFrom(
      {},
      { plant: { kind: 'stale-read', at: 0.6 } } as const,
      { plant: { kind: 'lost-write', at: 0.4 } } as const,
    ),
    torn: fc.nat(60),
    marks: fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { minLength: 3, maxLength: 3 }),
  })
  .map(({ torn, marks, values, plant, ...rest }) => {
    const options: GenerateOptions = { ...rest, ...values, ...plant };
    const events = generateRegisterHistory(options);
    const positions = marks.map((mark) => Math.floor(mark * events.length));
    const text = withFaults(events, positions).map(writeJsonlLine).join('');
    return { model: options.model, text: text.slice(0, text.length - torn) };
  });

const feeding = fc.record({
  chunks: fc.array(fc.integer({ min: 1, max: 4_000 }), { minLength: 1, maxLength: 5 }),
  delays: fc.array(fc.option(fc.nat(20), { nil: undefined }), { minLength: 1, maxLength: 5 }),
  isWatching: fc.boolean(),
  isPreviewing: fc.boolean(),
});

test('live checking gives the verdict of judgeFile for any chunking or truncation of the history', async () => {
  let decidedBefore = 0;
  await fc.assert(
    fc.asyncProperty(history, feeding, async ({ model, text }, { delays, ...feed }) => {
      const delay = (key: string): number | undefined =>
        delays[Number(key.slice(1)) % delays.length];
      const live = await judgeLive(text, { model, delay, ...feed });
      decidedBefore += live.decidedBefore;
      const whole = await judgeWhole(text, model);
      expect(stripDurations(live.verdict)).toEqual(stripDurations(whole));
      expect(live.violations.length + live.previews === 0 || whole.valid === false).toBe(true);
    }),
    { numRuns: propertyTestRuns(320) },
  );
  expect(decidedBefore).toBeGreaterThan(10);
});

describe.each([
  'register-valid',
  'register-stale-read',
  'cas-register-valid',
  'cas-register-stale-read',
  'cas-register-lost-write',
  'kv-valid',
  'kv-stale-read',
  'kv-cas-stale-read',
])('the stored history %s', (name) => {
  const text = readFileSync(`${TESTDATA}${name}.jsonl`, 'utf8');
  const model = name.startsWith('cas') ? 'cas-register' : name.startsWith('kv') ? 'kv' : 'register';

  test('live checking gives the same verdict as judgeFile', async () => {
    const live = await judgeLive(text, { model, chunks: [100, 1], delay: () => 0 });
    expect(stripDurations(live.verdict)).toEqual(stripDurations(await judgeWhole(text, model)));
  });

  test('live checking reports any violation immediately, even if no key is finished', async () => {
    // The limit is generous so that a busy machine does not shorten the explanation.
    const limits = { prefixRest: 0, prefixNs: 1e15 };
    const feed = { model, chunks: [100], delay: () => undefined, isWatching: true, limits };
    const { violations, verdict, decidedBefore } = await judgeLive(text, feed);
    expect(violations.length).toBe(verdict.valid === false ? 1 : 0);
    expect(decidedBefore).toBe(0);
    if (verdict.valid !== false) return;
    const [first] = verdict.failures;
    expect(violations[0]).toEqual({
      key: first?.key,
      sentence: first?.sentence,
      time: first?.couldNotPlace.returnTime,
    });
  });
});

describe('limits of the live judge', () => {
  const options: GenerateOptions = {
    seed: 11,
    model: 'register',
    operations: 16_000,
    readRate: 0.1,
    processes: 10,
    keys: 4,
  };
  // The history must be long enough for the search to check its limits.
  const long = generateRegisterHistory(options).map(writeJsonlLine).join('');
  const feed = { model: options.model, chunks: [50_000], delay: () => 0 };

  test('a key that exceeds the live memory limit is checked at the end', async () => {
    const limits = { keyMemoryBytes: 1 };
    const live = await judgeLive(long, { ...feed, limits });
    expect(live.decidedBefore).toBe(0);
    expect(stripDurations(live.verdict)).toEqual(
      stripDurations(await judgeWhole(long, options.model)),
    );
    expect(live.verdict.keys.valid).toBe(4);
  });

  test('undecided keys become unknown when keeping them would exceed the operation limit', async () => {
    const limits = { keyMemoryBytes: 1, operationsHeld: 16_100 };
    const { verdict } = await judgeLive(long, { ...feed, limits });
    expect(verdict.valid).toBe('unknown');
    expect(verdict.keys.unknown).toBeGreaterThan(0);
    expect(verdict.unknown.every(({ reason }) => reason === 'memory')).toBe(true);
    expect(verdict.operations).toBe((await judgeWhole(long, options.model)).operations);
  });

  test('an undecided key is retried although unfinished keys fill half of the buffer', async () => {
    const events = generateRegisterHistory({ ...options, operations: 60_000, keys: 15 });
    const { now } = UNLIMITED;
    const limits = { keyMemoryBytes: 1, operationsHeld: 100_000 };
    const judge = new LiveJudge({ model: defined(MODELS.get(options.model), ''), now, limits });
    judge.pushChunk(Buffer.from(events.map(writeJsonlLine).join('')));
    judge.markKeyFinished('k0', 0);
    for (const _ of judge.checkFinishedKeys(1e15));
    expect(judge.counts.keysOpen).toBe(15);
    expect((await judge.finish({ now, budgetNs: 1e15, memoryBytesMax: 2 ** 30 })).valid).toBe(true);
  });

  test('the live judge throws at the operation limit if keys never finish', async () => {
    const judged = judgeLive(long, {
      ...feed,
      delay: () => undefined,
      limits: { operationsHeld: 99 },
    });
    await expect(judged).rejects.toThrow('more than 99 operations belong to keys');
  });

  test('an operation on a key that was reported as finished is an error', () => {
    const lines = long.split('\n');
    const judge = new LiveJudge({
      model: defined(MODELS.get(options.model), ''),
      now: UNLIMITED.now,
    });
    const bytes = (from: number, to: number): Buffer =>
      Buffer.from(
        lines
          .slice(from, to)
          .map((line) => `${line}\n`)
          .join(''),
      );
    const begin = lines.findIndex((line) => line.includes('"type":"ok"')) + 1;
    judge.pushChunk(bytes(0, begin));
    // Report every key as finished, though operations on it follow.
    for (const key of ['k0', 'k1', 'k2', 'k3']) judge.markKeyFinished(key, 0);
    const feedOn = (): void => {
      for (let i = begin; i < lines.length - 1; i++) {
        judge.pushChunk(bytes(i, i + 1));
        for (const _ of judge.checkFinishedKeys(1e15));
      }
    };
    expect(feedOn).toThrow(/invoked on the finished key k\d/);
  });
});
