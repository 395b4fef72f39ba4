import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  interruptQueue,
  isInterrupted,
  countUnclaimedOperations,
  keyTimeBudgetNs,
  claimNextKey,
  createWorkQueue,
  type WorkQueue,
} from './work-queue.ts';

const SIZES = [30, 10, 60];
const ORDER = [2, 0, 1];

function queue(isBySize = true): WorkQueue {
  return createWorkQueue(ORDER, (key) => SIZES[key] ?? 0, isBySize);
}

test('the work queue returns each key once and in order, and tracks the remaining operations', () => {
  const its = queue();
  const left: number[] = [countUnclaimedOperations(its)];
  const taken: (number | undefined)[] = [];
  for (let at = claimNextKey(its); at !== undefined; at = claimNextKey(its)) {
    taken.push(its.order[at]);
    left.push(countUnclaimedOperations(its));
  }
  expect(taken).toEqual(ORDER);
  expect(left).toEqual([100, 40, 10, 0]);
  expect(claimNextKey(its)).toBeUndefined();
  expect(countUnclaimedOperations(its)).toBe(0);
});

test('a work queue posted to another thread shares its state with the original', () => {
  const its = queue();
  const posted = structuredClone(its);
  expect([
    claimNextKey(its),
    claimNextKey(posted),
    claimNextKey(its),
    claimNextKey(posted),
  ]).toEqual([0, 1, 2, undefined]);
});

test('an interrupted work queue returns no more keys', () => {
  const its = queue();
  expect(isInterrupted(its)).toBe(false);
  interruptQueue(its);
  expect(isInterrupted(its)).toBe(true);
  expect(claimNextKey(its)).toBeUndefined();
});

describe("a key's share of the time", () => {
  test("the share depends equally on the key's size and the key count, and the last key gets the rest", () => {
    expect(keyTimeBudgetNs(queue(), 0, 600, 1)).toBeCloseTo(600 * (0.6 / 2 + 1 / 6));
    expect(keyTimeBudgetNs(queue(), 1, 600, 1)).toBeCloseTo(600 * (0.75 / 2 + 1 / 4));
    expect(keyTimeBudgetNs(queue(), 2, 600, 1)).toBeCloseTo(600);
    expect(keyTimeBudgetNs(queue(false), 0, 600, 1)).toBeCloseTo(200);
    // Two threads have twice the time together, but no key gets more than the time that is left.
    expect(keyTimeBudgetNs(queue(false), 0, 600, 2)).toBeCloseTo(400);
    expect(keyTimeBudgetNs(queue(false), 1, 600, 2)).toBeCloseTo(600);
    expect(keyTimeBudgetNs(queue(), 0, -5, 2)).toBe(0);
  });

  test('the share has a lower bound even if every earlier key uses up its own', () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 1_000_000 }), { minLength: 1, maxLength: 50 });
    fc.assert(
      fc.property(sizes, fc.boolean(), (all, isBySize) => {
        const order = all.map((_, key) => key).toSorted((a, b) => (all[b] ?? 0) - (all[a] ?? 0));
        const its = createWorkQueue(order, (key) => all[key] ?? 0, isBySize);
        let left = 1;
        for (const [at] of order.entries()) {
          const share = keyTimeBudgetNs(its, at, left, 1);
          // A small key gets at least half of an equal share, and never more than is left.
          expect(share).toBeGreaterThanOrEqual((left / (all.length - at)) * 0.499);
          left -= share;
        }
        expect(left).toBeCloseTo(0);
      }),
    );
  });
});
