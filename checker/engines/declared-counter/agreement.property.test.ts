import fc from 'fast-check';
import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { takeHistoryPrefix } from '../../evidence/prefix.ts';
import type { Operation } from '../../history/history.ts';
import { Table } from '../../history/table.ts';
import type { Model } from '../../models/model.ts';
import { modelOf } from '../../models/own-model.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import {
  COUNTER_MISTAKES,
  declareCounter,
  drawCounterMachine,
  RADIX,
  type CounterMistake,
} from '../../testing/counter-machines.ts';
import { mulberry32, pickRandom, tryPickRandom } from '../../testing/generate.ts';
import {
  runMachine,
  toJudgingModel,
  toListingModel,
  toReferenceModel,
} from '../../testing/random-models.ts';
import { IS_LONG_FORM, propertyTestRuns } from '../../testing/runs.ts';
import { decideWithBestEngine } from '../auto.ts';
import { runToCompletion } from '../run.ts';
import { CounterAudit } from './audit.ts';
import { CounterRefuter } from './refuter.ts';
import { decideWithDeclaredCounter } from './search.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 28 };
const HISTORIES = propertyTestRuns(20_000, 50);

function drawCase(seed: number, mistake?: CounterMistake) {
  const random = mulberry32(seed + 1);
  const machine = drawCounterMachine(seed, mistake);
  const [operations, clients] = [4 + Math.floor(9 * random()), 1 + Math.floor(4 * random())];
  const recorded = runMachine(machine, { seed, operations, clients, timeouts: 0.3, noise: 0 });
  const responses = recorded.filter(({ f, outcome }) => outcome === 'ok' && f !== 'change');
  const changed = random() < 0.6 ? tryPickRandom(random, responses) : undefined;
  const shift = pickRandom(random, [-2 * RADIX, -RADIX, RADIX, 1]);
  const history: readonly Operation[] = recorded.map((one) =>
    one === changed ? { ...one, output: Math.abs(Number(one.output) + shift) } : one,
  );
  const declared =
    random() < 0.5
      ? modelOf(declareCounter(toListingModel(machine), ({ at }) => at, mistake))
      : modelOf(declareCounter(toJudgingModel(machine), (at) => at, mistake));
  const table = Table.of(history);
  const isLegalBefore = (rank: number): boolean =>
    isLinearizableByBruteForce(
      takeHistoryPrefix(table, rank, declared).operations(),
      toReferenceModel(machine),
    );
  const isValid = isLinearizableByBruteForce(history, toReferenceModel(machine));
  return { table, declared, isValid, isLegalBefore };
}

function decide(table: Table, model: Model) {
  const counter = defined(model.counter, 'no counter');
  return runToCompletion(decideWithDeclaredCounter(table, model, counter, BUDGET));
}

/**
 * A small history never stalls the plain search, so this starts the refuter at each completion that
 * the search could reach. Returns the ranks of the completions that it accuses.
 */
function listAccused(table: Table, model: Model): readonly number[] {
  const accused: number[] = [];
  for (const [rank, event] of table.events.entries()) {
    if ((event & 1) === 0) continue;
    const prefix = takeHistoryPrefix(table, rank, model);
    const before = runToCompletion(decideWithBestEngine(prefix, model, BUDGET));
    if (before.type !== 'linearizable') break;
    const audit = new CounterAudit(model, defined(model.counter, 'no counter'));
    const refuter = new CounterRefuter(table, audit, BUDGET);
    const refuted = runToCompletion(refuter.refute(rank, { table: prefix, rows: before.order }));
    if (refuted?.byRank !== undefined) accused.push(refuted.byRank);
  }
  return accused;
}

test('with and without a right declaration, verdicts agree with brute force', () => {
  let [invalid, refuted] = [0, 0];
  fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.nat())), (seed) => {
      const { table, declared, isValid, isLegalBefore } = drawCase(seed);
      const without = runToCompletion(decideWithBestEngine(table, declared, BUDGET));
      const decided = decide(table, declared);
      const expected = isValid ? 'linearizable' : 'not-linearizable';
      expect([without.type, decided.type]).toEqual([expected, expected]);
      expect(decided.counter?.type).not.toBe('wrong');
      const accused = listAccused(table, declared);
      for (const rank of accused)
        expect([isLegalBefore(rank), isLegalBefore(rank + 1)]).toEqual([true, false]);
      invalid += Number(!isValid);
      refuted += Number(accused.length > 0);
    }),
    { numRuns: HISTORIES },
  );
  expect(invalid).toBeGreaterThan(HISTORIES / 10);
  expect(refuted).toBeGreaterThan(invalid / 5);
});

test('a wrong declaration never changes the verdict of brute force', () => {
  let [valid, noticed] = [0, 0];
  fc.assert(
    fc.property(
      fc.noShrink(fc.noBias(fc.nat())),
      fc.constantFrom(...COUNTER_MISTAKES),
      (seed, mistake) => {
        const { table, declared, isValid } = drawCase(seed, mistake);
        const decided = decide(table, declared);
        expect(decided.type).toBe(isValid ? 'linearizable' : 'not-linearizable');
        expect(isValid ? listAccused(table, declared) : []).toEqual([]);
        valid += Number(isValid);
        noticed += Number(decided.counter?.type === 'wrong');
      },
    ),
    // The probe only samples steps, so the short form must not depend on chance.
    { numRuns: HISTORIES, ...(!IS_LONG_FORM && { seed: 1 }) },
  );
  expect(Math.min(valid, noticed)).toBeGreaterThan(HISTORIES / 10);
});
