import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { verifyWitness } from '../evidence/verify-witness.ts';
import { Table } from '../history/table.ts';
import { MODELS } from '../models/index.ts';
import { smallHistoryArbitrary } from '../testing/agreement.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import { decideWithBestEngine } from './auto.ts';
import { runToCompletion } from './run.ts';
import { findSmallWitness } from './small-search.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

test.each([...MODELS])('the short search finds only legal orders of %s', (name, model) => {
  const seen = { valid: 0, found: 0 };
  const property = fc.property(smallHistoryArbitrary(name), (options) => {
    const table = Table.of(simulateCorruptedHistory(options));
    const { type } = runToCompletion(decideWithBestEngine(table, model, UNLIMITED));
    const isValid = type === 'linearizable';
    if (isValid) seen.valid++;
    const witness = findSmallWitness(table, model, {
      now: () => 0,
      deadlineNs: 1,
      memoryBytesMax: Infinity,
    });
    if (witness === undefined) return;
    seen.found++;
    expect(isValid).toBe(true);
    expect(verifyWitness(table, model, witness)).toBeUndefined();
  });
  fc.assert(property, { numRuns: propertyTestRuns(2_000, 10) });
  expect(seen.found).toBeGreaterThan(seen.valid / 2);
});
