import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checkKey, MODELS, Table, type Model, type Operation } from '../../../checker/index.ts';
import { counterexampleHistory } from '../../../checker/testing/weaken.ts';
import { defined } from '../../lib/assert.ts';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { readHistory } from '../histories/read.ts';

interface Entry {
  readonly file: string;
  readonly format: string;
  readonly model: string;
  readonly valid: boolean;
}

const isPresent = await isTestDependencyAvailable('corpus');
const invalid = isPresent
  ? (
      JSON.parse(readFileSync(`${HISTORY_CORPUS_DIR}index.json`, 'utf8')) as readonly Entry[]
    ).filter(({ format, model, valid }) => format === 'jsonl' && MODELS.has(model) && !valid)
  : [];

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 1e9 };

function isLegal(operations: readonly Operation[], model: Model): boolean | 'unknown' {
  return checkKey(operations, model, UNLIMITED, { engine: 'wgl' }).valid;
}

describe.runIf(isPresent)('counterexamples from the corpus', () => {
  test.each(invalid)(
    'the counterexample for $file is non-linearizable and minimal',
    async (entry) => {
      const model = defined(MODELS.get(entry.model), 'a model');
      const { columns } = await readHistory(`${HISTORY_CORPUS_DIR}${entry.file}`);
      const keys = Map.groupBy(new Table(columns).operations(), ({ key }) => key);
      let failed = 0;
      for (const part of keys.values()) {
        const verdict = checkKey(part, model, UNLIMITED);
        if (verdict.valid !== false) continue;
        failed++;
        const counterexample = defined(verdict.counterexample, 'one');
        expect(counterexample.isMinimal).toBe(true);
        expect(isLegal(counterexampleHistory(counterexample, model), model)).toBe(false);
        for (const { operation, isWeak } of counterexample.operations) {
          const rest = counterexampleHistory(counterexample, model, operation.id);
          expect(isWeak || isLegal(rest, model)).toBe(true);
        }
      }
      expect(failed).toBeGreaterThan(0);
    },
  );
});
