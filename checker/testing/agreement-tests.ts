import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ENGINES } from '../engines/auto.ts';
import type { EngineName } from '../verdict.ts';
import { disagreement, largerOptions, nothingMet, smallOptions, type Met } from './agreement.ts';
import { runs } from './runs.ts';

const SMALL = runs(20_000, 10);
const LARGER = runs(2_000);
/** A test takes up to half a minute. The limit allows for a heavily loaded machine. */
const TIME_LIMIT_MS = 600_000;

/** The specialised engines that must decide a substantial share of each model's histories. */
const MADE_FOR: Readonly<Record<string, readonly EngineName[]>> = {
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
export function engineAgreement(models: readonly string[]): void {
  describe.each(models)('histories of %s', (model) => {
    test(
      `every engine agrees with brute force on ${SMALL} small histories`,
      () => {
        const met = nothingMet();
        fc.assert(
          fc.property(smallOptions(model), (options) => {
            expect(disagreement(options, met, 'brute force')).toBeUndefined();
          }),
          { numRuns: SMALL },
        );
        expect(met.valid).toBeGreaterThan(SMALL / 4);
        // For some models just over a fifth are invalid, so a tenth is a safe lower bound.
        expect(met.invalid).toBeGreaterThan(SMALL / 10);
        expect(met.crashed).toBeGreaterThan(SMALL / 5);
        const hasCas = ['cas-register', 'kv', 'lease-lock', 'txn-kv', 'lagging-register'].includes(
          model,
        );
        expect(met.observed).toBeGreaterThan(hasCas ? SMALL / 20 : -1);
        expectDecisions(model, met, SMALL);
      },
      TIME_LIMIT_MS,
    );

    test(
      `all engines agree with each other on ${LARGER} larger histories`,
      () => {
        const met = nothingMet();
        fc.assert(
          fc.property(largerOptions(model), (options) => {
            expect(disagreement(options, met, 'each other')).toBeUndefined();
          }),
          { numRuns: LARGER },
        );
        expect(met.valid).toBeGreaterThan(LARGER / 5);
        expect(met.invalid).toBeGreaterThan(LARGER / 5);
        expectDecisions(model, met, LARGER);
      },
      TIME_LIMIT_MS,
    );
  });
}

/** Asserts that `auto` and `wgl` decided most histories, and specialised engines some. */
function expectDecisions(model: string, met: Met, histories: number): void {
  expect(met.decided.get('auto')).toBeGreaterThan(histories * 0.8);
  expect(met.decided.get('wgl')).toBeGreaterThan(histories * 0.75);
  const made = (MADE_FOR[model] ?? []).filter((name) => ENGINES.has(name));
  for (const name of made) expect(met.decided.get(name), name).toBeGreaterThan(histories / 20);
}
