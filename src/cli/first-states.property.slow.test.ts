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
import {
  INITIAL_STATE_CASES,
  simulateFromInitialState,
} from '../../checker/testing/initial-state-histories.ts';
import { propertyTestRuns } from '../../checker/testing/runs.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { type HistoryReadSettings } from '../analysis/histories/read.ts';
import { convertFile } from './convert/file.ts';
import { parseReadFlags, type HistoryReadFlags } from '../experiments/history/read-flags.ts';
import type { JudgeVerdict } from '../results/verdict.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-first-states-'));
afterAll(() => rmSync(directory, { recursive: true }));

const file = join(directory, 'history.jsonl');
const makeWriter = WRITERS.get('jsonl') as () => HistoryWriter;
const output = join(directory, 'converted.jsonl');

function writeHistories(histories: readonly (readonly Operation[])[]): void {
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

async function checkWithFlags(
  flags: HistoryReadFlags & { readonly model?: string },
): Promise<unknown> {
  const { verdict } = await judgeFile(file, {
    reading: await parseReadFlags(flags),
    model: flags.model,
    isHinting: false,
  });
  return verdict.valid;
}

/** Parses the flags that a hint recommends, as a shell would pass them. */
function parseHintFlags(hint: string): HistoryReadFlags & { readonly model?: string } {
  const matches = [...hint.matchAll(/--(initial|model|values) (?:'([^']*)'|(\S+))/g)];
  const of = (name: string): readonly string[] =>
    matches.filter(([, its]) => its === name).map(([, , quoted, plain]) => quoted ?? plain ?? '');
  const [model] = of('model');
  return {
    ...(of('initial').length === 0 ? {} : { initial: of('initial') }),
    ...(of('values').length === 0 ? {} : { values: 'text' }),
    ...(model === undefined ? {} : { model }),
  };
}

async function checkConverted(reading: HistoryReadSettings): Promise<unknown> {
  const { notes } = await convertFile(file, output, { reading, makeWriter });
  const { model } = parseHintFlags(notes.join('\n'));
  return (await judgeFile(output, { model, isHinting: false })).verdict.valid;
}

/** Returns the outcome that a hint predicts for its flags, and the actual outcome. */
async function testHint(
  hint: string,
  named: { readonly model?: string },
  { valid, failures }: JudgeVerdict,
): Promise<{ readonly predicted: unknown; readonly actual: unknown }> {
  const flags = { ...named, ...parseHintFlags(hint) };
  if (hint.startsWith('linearizable'))
    return { predicted: true, actual: await checkWithFlags(flags) };
  if (/^the .*model/.test(hint)) {
    return { predicted: [true, false], actual: [valid, await checkWithFlags(flags)] };
  }
  // The hint starts with the numbers of invalid keys and of keys that its flags make valid.
  const counts = (hint.match(/\d+/g) ?? []).slice(0, 2).map(Number);
  const reading = await parseReadFlags(flags);
  const again = await judgeFile(file, { reading, model: flags.model, isHinting: false });
  const failed = new Set(failures.map(({ key }) => key));
  const still = again.verdict.failures.filter(({ key }) => failed.has(key)).length;
  return {
    predicted: counts.toSorted((a, b) => b - a),
    actual: [failed.size, failed.size - still],
  };
}

/** Counts the hints of all models, because the few histories of one model may produce none. */
let hints = 0;

describe.each(INITIAL_STATE_CASES)('$model', (kind) => {
  const model = MODELS.get(kind.model) as Model;
  const history = fc
    .integer({ min: 0, max: 2 ** 31 })
    .map((seed) => simulateFromInitialState(kind, model, seed));
  const some = history.filter((operations) => operations.some(({ outcome }) => outcome === 'ok'));

  test('converting a history with --initial preserves the verdict of checking it with --initial', async () => {
    const states = fc.constantFrom('unknown', ...kind.states.map((state) => JSON.stringify(state)));
    await fc.assert(
      fc.asyncProperty(some, states, async (operations, initial) => {
        writeHistories([operations]);
        const expected = await checkWithFlags({ initial }).catch((error: Error) => error.message);
        const reading = await parseReadFlags({ initial });
        const converted = await checkConverted(reading).catch((error: Error) => error.message);
        expect(converted).toBe(expected);
      }),
      { numRuns: propertyTestRuns(32, 16) },
    );
  });

  test('the flag that a hint recommends produces the verdict that the hint predicts', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(some, { minLength: 1, maxLength: 3 }),
        fc.boolean(),
        async (histories, isNamed) => {
          writeHistories(histories);
          const named = isNamed ? { model: kind.model } : {};
          const { remarks, verdict } = await judgeFile(file, named);
          for (const hint of remarks.filter((one) => !one.startsWith('no read completed'))) {
            const { predicted, actual } = await testHint(hint, named, verdict);
            expect([hint, actual]).toEqual([hint, predicted]);
            hints++;
          }
        },
      ),
      { numRuns: propertyTestRuns(80, 16) },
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
  expect(await checkWithFlags({ values: 'text' })).toBe(true);
});
