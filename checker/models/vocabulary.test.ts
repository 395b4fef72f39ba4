import { expect, test } from 'vitest';
import { defined } from '../assert.ts';
import type { Operation } from '../history/history.ts';
import { MODELS } from './index.ts';
import { VOCABULARY } from './vocabulary.ts';

test.each([...MODELS.values()])(
  'the $name model has a well-formed example for each of its functions',
  (model) => {
    const words = defined(VOCABULARY.get(model.name), 'a vocabulary').filter(
      ({ isSeries }) => isSeries !== true,
    );
    expect(new Set(words.map(({ f }) => f))).toEqual(new Set(model.functions));
    for (const { f, input, output, isObservation } of words) {
      const operation: Operation = {
        id: 0,
        process: 0,
        f,
        key: undefined,
        input,
        output,
        outcome: 'ok',
        applied: isObservation !== true,
        invoke: 0,
        return: 1,
        invokeTime: 0,
        returnTime: 1,
        node: undefined,
        servedBy: undefined,
      };
      expect(model.malformed(operation)).toBeUndefined();
      expect(model.malformed({ ...operation, outcome: 'info', output: null })).toBeUndefined();
    }
  },
);
