import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import {
  MODELS,
  WRITERS,
  writeJsonlLine,
  type HistoryEvent,
  type HistoryWriter,
  type Json,
  type Model,
  type Operation,
} from '../../checker/index.ts';
import { BEGUN_KINDS, begunHistory } from '../../checker/testing/begun-histories.ts';
import { runs } from '../../checker/testing/runs.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { type Reading } from '../analysis/histories/read.ts';
import { convertFile } from './convert/file.ts';
import { readingOf, type ReadFlags } from './check/read-flags.ts';
import type { JudgeVerdict } from '../results/verdict.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-first-states-'));
afterAll(() => rmSync(directory, { recursive: true }));

const file = join(directory, 'history.jsonl');
const makeWriter = WRITERS.get('jsonl') as () => HistoryWriter;
const output = join(directory, 'converted.jsonl');

function written(histories: readonly (readonly Operation[])[]): void {
  const keyed = histories.length > 1;
  let index = 0;
  const lines = histories.flatMap((operations, i) =>
    operations
      .flatMap((operation): HistoryEvent[] => {
        const { f, process, invoke, return: end, outcome, applied } = operation;
        const key = keyed ? { key: `k${i}` } : {};
        const common = { time: 0, f, process: process + 100 * i, ...key };
        const first = { ...common, index: invoke, type: 'invoke', value: operation.input } as const;
        if (outcome === 'info') return [first];
        const last = { ...common, index: end, type: 'ok', value: operation.output } as const;
        return [first, applied ? last : { ...last, applied }];
      })
      .toSorted((a, b) => a.index - b.index)
      .map((event) => writeJsonlLine({ ...event, index: index++ })),
  );
  writeFileSync(file, lines.join(''));
}

async function verdictOf(flags: ReadFlags & { readonly model?: string }): Promise<unknown> {
  const { verdict } = await judgeFile(file, {
    reading: await readingOf(flags),
    model: flags.model,
    isHinting: false,
  });
  return verdict.valid;
}

/** Parses the flags that a hint recommends, as a shell would pass them. */
function flagsIn(remark: string): ReadFlags & { readonly model?: string } {
  const words = [...remark.matchAll(/--(initial|model|values) (?:'([^']*)'|(\S+))/g)];
  const of = (name: string): readonly string[] =>
    words.filter(([, its]) => its === name).map(([, , quoted, plain]) => quoted ?? plain ?? '');
  const [model] = of('model');
  return {
    ...(of('initial').length === 0 ? {} : { initial: of('initial') }),
    ...(of('values').length === 0 ? {} : { values: 'text' }),
    ...(model === undefined ? {} : { model }),
  };
}

async function convertedVerdict(reading: Reading): Promise<unknown> {
  const { remarks } = await convertFile(file, output, { reading, makeWriter });
  const { model } = flagsIn(remarks.join('\n'));
  return (await judgeFile(output, { model, isHinting: false })).verdict.valid;
}

/** Returns the outcome that a hint predicts for its flags, and the actual outcome. */
async function outcomeOf(
  remark: string,
  named: { readonly model?: string },
  { valid, failures }: JudgeVerdict,
): Promise<{ readonly promised: unknown; readonly kept: unknown }> {
  const flags = { ...named, ...flagsIn(remark) };
  if (remark.startsWith('linearizable')) return { promised: true, kept: await verdictOf(flags) };
  if (/^the .*model/.test(remark)) {
    return { promised: [true, false], kept: [valid, await verdictOf(flags)] };
  }
  // The hint starts with the numbers of invalid keys and of keys that its flags make valid.
  const counts = (remark.match(/\d+/g) ?? []).slice(0, 2).map(Number);
  const reading = await readingOf(flags);
  const again = await judgeFile(file, { reading, model: flags.model, isHinting: false });
  const failed = new Set(failures.map(({ key }) => key));
  const still = again.verdict.failures.filter(({ key }) => failed.has(key)).length;
  return { promised: counts.toSorted((a, b) => b - a), kept: [failed.size, failed.size - still] };
}

/** Counts the hints of all models, because the few histories of one model may produce none. */
let hints = 0;

describe.each(BEGUN_KINDS)('$model', (kind) => {
  const model = MODELS.get(kind.model) as Model;
  const history = fc
    .integer({ min: 0, max: 2 ** 31 })
    .map((seed) => begunHistory(kind, model, seed));
  const some = history.filter((operations) => operations.some(({ outcome }) => outcome === 'ok'));

  test('converting a history with --initial preserves the verdict of checking it with --initial', async () => {
    const states = fc.constantFrom('unknown', ...kind.states.map((state) => JSON.stringify(state)));
    await fc.assert(
      fc.asyncProperty(some, states, async (operations, initial) => {
        written([operations]);
        const expected = await verdictOf({ initial }).catch((error: Error) => error.message);
        const reading = await readingOf({ initial });
        const converted = await convertedVerdict(reading).catch((error: Error) => error.message);
        expect(converted).toBe(expected);
      }),
      { numRuns: runs(32) },
    );
  });

  test('the flag that a hint recommends produces the verdict that the hint predicts', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(some, { minLength: 1, maxLength: 3 }),
        fc.boolean(),
        async (histories, isNamed) => {
          written(histories);
          const named = isNamed ? { model: kind.model } : {};
          const { remarks, verdict } = await judgeFile(file, named);
          for (const remark of remarks) {
            const { promised, kept } = await outcomeOf(remark, named, verdict);
            expect([remark, kept]).toEqual([remark, promised]);
            hints++;
          }
        },
      ),
      { numRuns: runs(80) },
    );
  });
});

test('the random histories produced at least one hint', () => {
  expect(hints).toBeGreaterThan(0);
});

const REGISTER: readonly (readonly [string, string | null, Json])[] = [
  ['write', null, 7],
  ['read', null, '7'],
];

test('a history that returns numbers as strings gets a hint, and passes with --values text', async () => {
  const lines = REGISTER.flatMap(([f, , value], i) => [
    { index: 2 * i, time: 0, type: 'invoke', process: 1, f, value: f === 'read' ? null : value },
    { index: 2 * i + 1, time: 0, type: 'ok', process: 1, f, value },
  ]);
  writeFileSync(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  const { verdict, remarks } = await judgeFile(file);
  expect(verdict.valid).toBe(false);
  expect(remarks).toEqual([expect.stringContaining('--values text')]);
  expect(await verdictOf({ values: 'text' })).toBe(true);
});
