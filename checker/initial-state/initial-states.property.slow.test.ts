import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkKey, MODELS, type Model } from '../index.ts';
import {
  INITIAL_STATE_CASES,
  simulateFromInitialState,
  setupOperations,
  operationsToReachState,
} from '../testing/initial-state-histories.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import { propertyTestRuns } from '../testing/runs.ts';

/** The models whose brute-force initial states hold at most four elements. */
const BOUNDED_COLLECTIONS = ['queue', 'unordered-queue', 'stack'];

const budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 28 };

describe.each(INITIAL_STATE_CASES)('$model', (kind) => {
  const model = MODELS.get(kind.model) as Model;

  test('a history is valid from some initial state if and only if it is valid after a candidate setup', () => {
    let legal = 0;
    let fromNew = 0;
    const seeds = fc.integer({ min: 0, max: 2 ** 31 });
    fc.assert(
      fc.property(seeds, (seed) => {
        const operations = simulateFromInitialState(kind, model, seed);
        expect(operations.map((each) => model.malformed(each))).toEqual(
          operations.map(() => undefined),
        );
        const taken = operations.filter(({ input, output }) => input === null && output !== null);
        fc.pre(!BOUNDED_COLLECTIONS.includes(kind.model) || taken.length <= 4);
        const expected = kind.states.some((state) =>
          isLinearizableByBruteForce(
            [...operationsToReachState(model, state), ...operations],
            kind.model,
          ),
        );
        const setups = model.begins?.any(operations) ?? [];
        expect(setups.length).toBeGreaterThan(0);
        const valid = setups.map((setup) => {
          const first = setupOperations(setup);
          expect(first.map((each) => model.malformed(each))).toEqual(first.map(() => undefined));
          return checkKey([...first, ...operations], model, budget).valid;
        });
        expect(valid.includes(true)).toBe(expected);
        if (expected) legal++;
        if (expected && isLinearizableByBruteForce(operations, kind.model)) fromNew++;
      }),
      { numRuns: propertyTestRuns(kind.model === 'append-list' ? 400 : 1200) },
    );
    expect(legal).toBeGreaterThan(20);
    expect(fromNew).toBeLessThan(legal);
  });
});
