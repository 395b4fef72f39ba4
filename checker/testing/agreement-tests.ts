import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { EngineName } from '../verdict.ts';
import {
  findEngineDisagreement,
  largeHistoryArbitrary,
  createCoverageCounts,
  smallHistoryArbitrary,
} from './agreement.ts';
import { propertyTestRuns } from './runs.ts';

const SMALL_HISTORY_RUNS = propertyTestRuns(20_000, 20);
const LARGER_HISTORY_RUNS = propertyTestRuns(2_000);
/** A test takes up to half a minute. The limit allows for a heavily loaded machine. */
const TEST_TIMEOUT_MS = 600_000;

/** The specialised engine that must decide a substantial share of each model's histories. */
const SPECIALISED_ENGINE_BY_MODEL: Readonly<Record<string, EngineName>> = {
  register: 'zones',
  'cas-register': 'zones',
  kv: 'zones',
  set: 'set',
  'grow-counter': 'counter',
  counter: 'counter',
  queue: 'queue',
  'unordered-queue': 'bag',
  stack: 'stack',
  mutex: 'lock',
  'reentrant-mutex': 'lock',
  'fenced-lock': 'lock',
  'append-list': 'list',
  'unique-ids': 'ids',
};

const CONDITIONAL_MODELS = ['cas-register', 'kv', 'lease-lock', 'txn-kv', 'lagging-register'];

/** Defines tests that brute force, every applicable engine and `auto` agree on random histories. */
export function defineEngineAgreementTests(models: readonly string[]): void {
  describe.each(models)('histories of %s', { timeout: TEST_TIMEOUT_MS }, (model) => {
    test(`every engine agrees with brute force on ${SMALL_HISTORY_RUNS} small histories`, () => {
      const coverage = assertAgreement(model, 'brute force', SMALL_HISTORY_RUNS);
      expect(coverage.valid).toBeGreaterThan(SMALL_HISTORY_RUNS / 4);
      // For some models just over a fifth are invalid, so a tenth is a safe lower bound.
      expect(coverage.invalid).toBeGreaterThan(SMALL_HISTORY_RUNS / 10);
      expect(coverage.crashed).toBeGreaterThan(SMALL_HISTORY_RUNS / 5);
      if (!CONDITIONAL_MODELS.includes(model)) return;
      expect(coverage.observed).toBeGreaterThan(SMALL_HISTORY_RUNS / 20);
    });

    test(`all engines agree with each other on ${LARGER_HISTORY_RUNS} larger histories`, () => {
      const coverage = assertAgreement(model, 'each other', LARGER_HISTORY_RUNS);
      expect(coverage.valid).toBeGreaterThan(LARGER_HISTORY_RUNS / 5);
      expect(coverage.invalid).toBeGreaterThan(LARGER_HISTORY_RUNS / 5);
    });
  });
}

/** Also asserts that `auto` and `wgl` decided most histories, and the specialised engine some. */
function assertAgreement(model: string, oracle: 'brute force' | 'each other', numRuns: number) {
  const coverage = createCoverageCounts();
  const arbitrary = oracle === 'brute force' ? smallHistoryArbitrary : largeHistoryArbitrary;
  const property = fc.property(arbitrary(model), (options) => {
    expect(findEngineDisagreement(options, coverage, oracle)).toBeUndefined();
  });
  fc.assert(property, { numRuns });
  expect(coverage.decided.get('auto')).toBeGreaterThan(numRuns * 0.8);
  expect(coverage.decided.get('wgl')).toBeGreaterThan(numRuns * 0.75);
  const name = SPECIALISED_ENGINE_BY_MODEL[model];
  if (name === undefined) return coverage;
  expect(coverage.decided.get(name), name).toBeGreaterThan(numRuns / 20);
  return coverage;
}
