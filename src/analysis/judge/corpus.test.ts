import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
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
});
