import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ENGINES } from '../engines/auto.ts';
import type { EngineName } from '../verdict.ts';
import {
  findEngineDisagreement,
  largeHistoryArbitrary,
  emptyCoverage,
  smallHistoryArbitrary,
  type CaseCoverageCounts,
} from './agreement.ts';
import { scaleRuns } from './runs.ts';

const SMALL_HISTORY_RUNS = scaleRuns(20_000, 10);
const LARGER_HISTORY_RUNS = scaleRuns(2_000);
/** A test takes up to half a minute. The limit allows for a heavily loaded machine. */
const TEST_TIMEOUT_MS = 600_000;

/** The specialised engines that must decide a substantial share of each model's histories. */
const SPECIALISED_ENGINES_BY_MODEL: Readonly<Record<string, readonly EngineName[]>> = {
  register: ['zones'],
  'cas-register': ['zones'],
  kv: ['zones'],
  set: ['set'],
  'grow-counter': ['counter'],
  counter: ['counter'],
  queue: ['queue'],
  'unordered-queue': ['bag'],
  stack: ['stack'],
  mutex: ['lock'],
  'reentrant-mutex': ['lock'],
  'fenced-lock': ['lock'],
  'lease-lock': [],
  'append-list': ['list'],
  'multi-register': [],
  'txn-kv': [],
  'lagging-register': [],
  'unique-ids': ['ids'],
  bank: [],
  'overdraft-bank': [],
};

/** Defines tests that brute force, every applicable engine and `auto` agree on random histories. */
export function defineEngineAgreementTests(models: readonly string[]): void {
  describe.each(models)('histories of %s', (model) => {
    test(
      `every engine agrees with brute force on ${SMALL_HISTORY_RUNS} small histories`,
      () => {
        const coverage = emptyCoverage();
        fc.assert(
          fc.property(smallHistoryArbitrary(model), (options) => {
            expect(findEngineDisagreement(options, coverage, 'brute force')).toBeUndefined();
          }),
          { numRuns: SMALL_HISTORY_RUNS },
        );
        expect(coverage.valid).toBeGreaterThan(SMALL_HISTORY_RUNS / 4);
        // For some models just over a fifth are invalid, so a tenth is a safe lower bound.
        expect(coverage.invalid).toBeGreaterThan(SMALL_HISTORY_RUNS / 10);
        expect(coverage.crashed).toBeGreaterThan(SMALL_HISTORY_RUNS / 5);
        const hasCas = ['cas-register', 'kv', 'lease-lock', 'txn-kv', 'lagging-register'].includes(
          model,
        );
        expect(coverage.observed).toBeGreaterThan(hasCas ? SMALL_HISTORY_RUNS / 20 : -1);
        expectMostDecided(model, coverage, SMALL_HISTORY_RUNS);
      },
      TEST_TIMEOUT_MS,
    );

    test(
      `all engines agree with each other on ${LARGER_HISTORY_RUNS} larger histories`,
      () => {
        const coverage = emptyCoverage();
        fc.assert(
          fc.property(largeHistoryArbitrary(model), (options) => {
            expect(findEngineDisagreement(options, coverage, 'each other')).toBeUndefined();
          }),
          { numRuns: LARGER_HISTORY_RUNS },
        );
        expect(coverage.valid).toBeGreaterThan(LARGER_HISTORY_RUNS / 5);
        expect(coverage.invalid).toBeGreaterThan(LARGER_HISTORY_RUNS / 5);
        expectMostDecided(model, coverage, LARGER_HISTORY_RUNS);
      },
      TEST_TIMEOUT_MS,
    );
  });
}

/** Asserts that `auto` and `wgl` decided most histories, and specialised engines some. */
function expectMostDecided(model: string, coverage: CaseCoverageCounts, histories: number): void {
  expect(coverage.decided.get('auto')).toBeGreaterThan(histories * 0.8);
  expect(coverage.decided.get('wgl')).toBeGreaterThan(histories * 0.75);
  const made = (SPECIALISED_ENGINES_BY_MODEL[model] ?? []).filter((name) => ENGINES.has(name));
  for (const name of made) expect(coverage.decided.get(name), name).toBeGreaterThan(histories / 20);
}
