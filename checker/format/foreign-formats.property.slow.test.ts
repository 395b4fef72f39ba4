import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { defined } from '../assert.ts';
import { checkHistory, findMalformed } from '../check.ts';
import { pair } from '../history/pairing.ts';
import type { Operation } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import { Table } from '../history/table.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { openColumns } from './column-reader.ts';
import { detectFormat, type ReadOptions } from './formats.ts';
import { SeededRandom, generateRecording, RECORDABLE_MODEL_NAMES } from './testing/recordings.ts';
import { THIRD_PARTY_LOG_WRITERS } from './testing/foreign-writers.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

/** Returns the verdict, or the error message if there is none. */
function verdictOf(operations: readonly Operation[], model: string): boolean | string {
  const its = defined(MODELS.get(model), 'a model');
  const malformed = findMalformed(operations, its);
  if (malformed !== undefined) return `line ${malformed.line}: ${malformed.message}`;
  const { valid } = checkHistory(operations, its, UNLIMITED);
  return valid === 'unknown' ? 'unknown' : valid;
}

function verdictOfFile(text: string, model: string, options: ReadOptions): boolean | string {
  const format = detectFormat(text);
  if (format === undefined) return 'the format was not detected';
  const reader = openColumns(format, options);
  const error = reader.push(new TextEncoder().encode(text));
  if (error !== undefined) return `${error.line}: ${error.message}`;
  const read = reader.finish();
  if (!read.ok) return `${read.error.line}: ${read.error.message}`;
  return verdictOf(new Table(read.history.columns).operations(), model);
}

/** Only a delete that found nothing makes this history invalid. */
const REFUSED_DELETE = { seed: 644_402_675, model: 'kv', operations: 8, changes: 1 } as const;

/** Totals over all writers. */
const tried = { files: 0, refused: 0 };

test.each(THIRD_PARTY_LOG_WRITERS)(
  'a history written by $name has the same verdict after it is read back',
  ({ write, options }) => {
    const seen = { valid: 0, invalid: 0, refused: 0 };
    const recordings = fc.record({
      seed: fc.integer({ min: 0, max: 1_000_000_000 }),
      model: fc.constantFrom(...RECORDABLE_MODEL_NAMES),
      operations: fc.integer({ min: 2, max: 10 }),
      changes: fc.constantFrom(0, 1, 4),
    });
    const numRuns = propertyTestRuns(600);
    fc.assert(
      fc.property(recordings, (chosen) => {
        const recording = generateRecording(chosen);
        // Jepsen's formats record a rejected condition as `fail`, which loses information.
        const written = recording.events.map((event) =>
          options !== undefined && event.applied === false
            ? { ...event, type: 'fail' as const }
            : event,
        );
        const paired = pair(written);
        if (!paired.ok) throw new Error(paired.error.message);
        const expected = verdictOf(paired.history.operations, chosen.model);
        const text = write(recording, new SeededRandom(chosen.seed + 1));
        // Some writers omit failed operations, which can leave the file empty.
        fc.pre(text.trim() !== '');
        const hasKeys = recording.events.some(({ key }) => key !== undefined);
        const isIndependent = options !== undefined && hasKeys;
        const found = verdictOfFile(text, chosen.model, {
          ...options,
          ...(isIndependent ? { isIndependent } : {}),
        });
        // Only an ambiguous file is rejected, and the error names the flag that resolves it.
        const isRefused = typeof found === 'string' && / --[a-z]+ /.test(found);
        if (isRefused) seen.refused++;
        expect(isRefused ? expected : found, text).toBe(expected);
        seen[expected === true ? 'valid' : 'invalid']++;
      }),
      { numRuns, examples: [[REFUSED_DELETE]] },
    );
    // The counts are random, so the bound is minimal.
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(0);
    tried.files += numRuns;
    tried.refused += seen.refused;
  },
);

test('at most 5% of the generated files are rejected as ambiguous', () => {
  expect(tried.refused).toBeLessThanOrEqual(tried.files / 20);
});
