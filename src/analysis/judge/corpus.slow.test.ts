import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';
import { GONG_PROGRAM } from '../../dev/acceptance/gong.ts';
import { measureProcess } from '../../dev/benchmarks/checker/measure.ts';
import { MODELS, type Json } from '../../../checker/index.ts';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { judgeFile } from './judge.ts';

const isPresent = await isTestDependencyAvailable('corpus');

interface Entry {
  readonly file: string;
  readonly format: string;
  readonly model: string;
  readonly valid: boolean;
  readonly fail?: number;
  readonly ops: number;
  readonly initial?: Json;
  readonly nil?: 'absent' | 'unknown';
}

const entries = isPresent
  ? (
      JSON.parse(readFileSync(`${HISTORY_CORPUS_DIR}index.json`, 'utf8')) as readonly Entry[]
    ).filter((entry) => MODELS.has(entry.model))
  : [];

describe.runIf(isPresent)('the corpus of histories with known verdicts', () => {
  test('the corpus has many valid and many invalid histories', () => {
    expect(entries.filter((entry) => entry.valid).length).toBeGreaterThan(50);
    expect(entries.filter((entry) => !entry.valid).length).toBeGreaterThan(40);
  });

  test('the corpus has histories in four formats', () => {
    expect(new Set(entries.map(({ format }) => format)).size).toBe(4);
  });

  test.each(entries)(
    'the checker gives the known verdict for $file (valid: $valid)',
    async (entry) => {
      const { file, model, valid, ops, initial = null, nil } = entry;
      // The format is detected, but the files do not record the meaning of nil or the initial value.
      const reading = {
        ...(nil === undefined ? {} : { nil }),
        ...(initial === null ? {} : { initial }),
      };
      const { verdict } = await judgeFile(`${HISTORY_CORPUS_DIR}${file}`, { model, reading });
      expect({ valid: verdict.valid, unknown: verdict.unknown }).toEqual({ valid, unknown: [] });
      expect(verdict.operations + verdict.failed).toBe(ops);
      expect(verdict.failures.every((failure) => failure.stuck.isExact)).toBe(true);
      expect(verdict.witnessesVerified).toBe(verdict.keys.valid);
    },
  );

  const jsonLines = entries.filter(({ format }) => format === 'jsonl');

  test('gong check infers the model of every JSONL history in one process', async () => {
    const { seconds, mebibytes } = await expectKnownVerdicts(jsonLines, ['--verify']);
    // Only the long form can expect two idle cores.
    if (!IS_LONG_FORM) return;
    expect(seconds).toBeLessThan(60);
    expect(mebibytes).toBeLessThan(1024);
  });

  test.each([...Map.groupBy(jsonLines, ({ model, valid }) => `${model} (valid: ${valid})`)])(
    'gong check gives verified evidence for the histories of %s',
    async (_, some) => {
      const { verdicts } = await expectKnownVerdicts(some, ['--model', some[0]?.model ?? '']);
      for (const { file, witnessesVerified, keys, failures } of verdicts) {
        expect(witnessesVerified, file).toBe(keys.valid);
        for (const { couldNotPlace, counterexample } of failures) {
          expect(couldNotPlace.id, file).toSatisfy(Number.isInteger);
          expect(counterexample.isMinimal, file).toBe(true);
        }
      }
    },
  );
});

async function expectKnownVerdicts(some: readonly Entry[], flags: readonly string[]) {
  const known = some.map(({ file, valid }) => ({ file: `${HISTORY_CORPUS_DIR}${file}`, valid }));
  const args = [GONG_PROGRAM, 'check', ...known.map(({ file }) => file), '--json', ...flags];
  const run = await measureProcess(process.execPath, args, 280_000);
  expect(run.code).toBe(some.every(({ valid }) => valid) ? 0 : 1);
  const verdicts = run.stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(verdicts).toMatchObject(known);
  return { ...run, verdicts };
}
