import { describe, expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import { defined } from '../assert.ts';
import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Operation } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { casRegister, register } from '../models/register.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import { generateRegisterHistory, mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { Table } from '../history/table.ts';
import { generateStaleReadHistory } from '../testing/lagging.ts';
import { simulateCorruptedHistory, type SimulateOptions } from '../testing/simulate.ts';
import { counterexampleHistory, weakenOperation } from '../testing/weaken.ts';
import type { Counterexample } from '../verdict.ts';
import { suffixAfterCut, suffixWithOverlappingWrite } from './cut-suffix.ts';
import { StateTransitionCache } from './state-graph.ts';
import { WorkBudget } from './work-budget.ts';
import { findKnownStateCuts } from './trace-cuts.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
/** The maximum number of operations for which brute force is feasible. */
const BRUTE_FORCE_MAX = 9;

function pairOperations(events: readonly HistoryEvent[]): readonly Operation[] {
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

/** Decides with the general search, and cross-checks small histories by brute force. */
function isLegal(operations: readonly Operation[], model: Model): boolean {
  const bySearch = checkKey(operations, model, UNLIMITED, { engine: 'wgl' }).valid;
  const isSmall = operations.length <= BRUTE_FORCE_MAX;
  expect(bySearch).toBe(
    isSmall ? isLinearizableByBruteForce(operations, model.name) : bySearch === true,
  );
  return bySearch === true;
}

/**
 * Asserts that a counterexample is illegal, and becomes legal if any one outcome is made unknown.
 * Returns its number of operations.
 */
function expectMinimal(counterexample: Counterexample, model: Model): number {
  expect(counterexample.isMinimal).toBe(true);
  expect(isLegal(counterexampleHistory(counterexample, model), model)).toBe(false);
  for (const { operation, isWeak } of counterexample.operations) {
    if (isWeak) continue;
    expect(isLegal(counterexampleHistory(counterexample, model, operation.id), model)).toBe(true);
  }
  return counterexample.operations.length;
}

/**
 * Returns true if the strong operations refute the whole history with all other outcomes unknown.
 */
function isProofOf(
  { operations }: Counterexample,
  history: readonly Operation[],
  model: Model,
): boolean {
  const strong = new Set(
    operations.filter(({ isWeak }) => !isWeak).map((each) => each.operation.id),
  );
  const weakened = history.flatMap((operation) =>
    strong.has(operation.id) || operation.outcome === 'info'
      ? [operation]
      : weakenOperation(operation, model),
  );
  return checkKey(weakened, model, UNLIMITED).valid === false;
}

/**
 * The models for which almost every order leads to a different state, so that searches are slow.
 */
const MODELS_WITH_MANY_STATES = [
  'append-list',
  'queue',
  'stack',
  'multi-register',
  'txn-kv',
  'etcd',
];

function randomOptions(model: string, seed: number): SimulateOptions {
  const random = mulberry32(seed);
  return {
    seed,
    model,
    operations: 5 + Math.floor(random() * (MODELS_WITH_MANY_STATES.includes(model) ? 7 : 25)),
    processes: 2 + Math.floor(random() * 3),
    crashRate: random() < 0.5 ? 0.1 : 0,
    ...(random() < 0.5 ? { values: 3 } : undefined),
    isCasObserved: random() < 0.5,
    hasAppends: random() < 0.3,
  };
}

// Brute force cannot enumerate the hidden state of kubernetes. See revisions.property.test.ts.
const TESTED_MODELS = [...MODELS.values()].filter(({ name }) => name !== 'kubernetes');

describe.each(TESTED_MODELS.map((model) => [model.name, model] as const))(
  'histories of %s',
  (name, model) => {
    test('every violation has a minimal counterexample that refutes the whole history', () => {
      let found = 0;
      let proofs = 0;
      let cut = 0;
      for (let seed = 1; found < propertyTestRuns(60, 12); seed++) {
        expect(seed, 'too few generated histories are invalid').toBeLessThan(2_000);
        const operations = simulateCorruptedHistory({
          ...randomOptions(name, seed),
          changes: 1 + (seed % 3),
        });
        const verdict = checkKey(operations, model, UNLIMITED);
        if (verdict.valid !== false) continue;
        found++;
        const counterexample = defined(verdict.counterexample, `a counterexample, seed ${seed}`);
        expectMinimal(counterexample, model);
        // A counterexample that starts mid-history also relies on its cut, which is tested below.
        if (counterexample.before !== undefined) cut++;
        else if (isProofOf(counterexample, operations, model)) proofs++;
      }
      expect(proofs + cut).toBe(found);
    });

    test('a linearizable history stays linearizable when some outcomes become unknown', () => {
      let weakened = 0;
      for (let seed = 1; seed <= 100; seed++) {
        const random = mulberry32(seed);
        const operations = simulateCorruptedHistory(randomOptions(name, seed));
        const rest = operations.flatMap((operation) => {
          if (operation.outcome === 'info' || random() < 0.6) return [operation];
          weakened++;
          return weakenOperation(operation, model);
        });
        expect(isLegal(rest, model)).toBe(true);
      }
      expect(weakened).toBeGreaterThan(200);
    });

    test('a linearizable history stays linearizable when a prefix with a unique final state is replaced by that state', () => {
      let cuts = 0;
      let overlapping = 0;
      for (let seed = 1; seed <= propertyTestRuns(200); seed++) {
        const table = Table.of(simulateCorruptedHistory(randomOptions(name, seed)));
        const random = mulberry32(seed);
        const last = Math.floor(table.events.length * random());
        const first = seed % 2 === 0 ? 0 : Math.floor(last * random());
        const effort = WorkBudget.forCounterexample(UNLIMITED, 1e6);
        const states = new StateTransitionCache(table, model);
        for (const found of runToEnd(findKnownStateCuts(table, states, { first, last }, effort))) {
          for (const begin of [suffixAfterCut, suffixWithOverlappingWrite]) {
            const rest = begin(found, table, model, table.events.length - 1);
            if (rest === undefined) continue;
            if (begin === suffixAfterCut) cuts++;
            else overlapping++;
            const operations = rest.table
              .operations()
              .flatMap((operation, row) =>
                rest.isWeak(row) ? weakenOperation(operation, model) : [operation],
              );
            expect(isLegal(operations, model), `seed ${seed}, rank ${found.rank}`).toBe(true);
          }
        }
      }
      // One operation cannot summarize a state that takes several operations to reach.
      expect(cuts).toBeGreaterThan(
        MODELS_WITH_GROWING_STATE.includes(name) ? propertyTestRuns(5) : propertyTestRuns(40),
      );
      expect(overlapping).toBeGreaterThan(model.assign === undefined ? -1 : propertyTestRuns(5));
    });
  },
);

/** The models whose state grows, so that a single operation can rarely produce it. */
const MODELS_WITH_GROWING_STATE = [
  'unique-ids',
  'counter',
  'grow-counter',
  'set',
  'append-list',
  'queue',
  'stack',
  'unordered-queue',
  'multi-register',
];

function runToEnd<T>(steps: Generator<unknown, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

test('a stale read among unique writes has a counterexample of at most 12 operations, regardless of history length', () => {
  for (const [operations, seeds] of [
    [200, 60],
    [1_000, 20],
    [5_000, 3],
  ] as const) {
    for (let seed = 1; seed <= seeds; seed++) {
      const events = generateRegisterHistory({
        seed,
        model: 'register',
        operations,
        processes: 10,
        plant: { kind: 'stale-read', at: 0.7 },
      });
      const verdict = checkKey(pairOperations(events), register, UNLIMITED);
      if (verdict.valid !== false)
        throw new Error(`seed ${seed}: the planted violation was not found`);
      const counterexample = defined(verdict.counterexample, 'one');
      expect(expectMinimal(counterexample, register)).toBeLessThanOrEqual(12);
    }
  }
});

test('histories of lagging replicas have minimal counterexamples, even with crashed writes', () => {
  let found = 0;
  for (let seed = 1; seed <= 120; seed++) {
    const { events } = generateStaleReadHistory({
      seed,
      operations: 60,
      processes: 4,
      staleRate: 0.05,
      crashRate: 0.1,
      values: seed % 2 === 0 ? Infinity : 4,
    });
    const verdict = checkKey(pairOperations(events), casRegister, UNLIMITED);
    if (verdict.valid !== false) continue;
    found++;
    expectMinimal(defined(verdict.counterexample, 'one'), casRegister);
  }
  expect(found).toBeGreaterThan(40);
});

test('a counterexample is not reported as minimal if the budget ran out immediately', () => {
  const events = generateRegisterHistory({
    seed: 2,
    model: 'register',
    operations: 300,
    processes: 5,
    plant: { kind: 'stale-read', at: 0.5 },
  });
  let clockReads = 0;
  const budget = { now: () => clockReads++, deadlineNs: 2, memoryBytesMax: Infinity };
  const verdict = checkKey(pairOperations(events), register, budget);
  expect(verdict.valid).not.toBe(true);
  expect(verdict).not.toMatchObject({ counterexample: { isMinimal: true } });
});
