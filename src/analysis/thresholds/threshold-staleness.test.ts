import { expect, test } from 'vitest';
import type { StalenessReport } from '../staleness/report.ts';
import { measureSteps } from '../staleness/testing/measure-steps.ts';
import { RunStatistics } from '../statistics/run-statistics.ts';
import { assert } from '../../lib/assert.ts';
import { formatStalenessReport } from '../../report/text/stale-reads.ts';
import { evaluateThreshold } from './threshold-result.ts';
import { parseThreshold } from './threshold.ts';

function evaluate(text: string, report: StalenessReport) {
  const parsed = parseThreshold(text, []);
  assert(parsed.ok, 'the threshold is malformed');
  return evaluateThreshold(parsed.threshold, new RunStatistics({ startNs: 0 }).snapshot(1), report);
}

const ONE_AMBIGUOUS = 'w7 w7 w8 r8*3 r7';
const MOSTLY_AMBIGUOUS = 'w7 w7 w8 r8 r7*200';
const FAR_BEHIND = 'w7 w7 w8 w9 w10 w11 r11 r7';
/** Two replicas keep different winners of two concurrent writes. */
const DIVERGED = `w1? w2?${' r1 r2'.repeat(100)}`;

test.each([
  ['staleness(max) < 7s', false, '7.00 s (from Δ-atomicity)', ONE_AMBIGUOUS],
  ['staleness(max) <= 7s', true, '7.00 s', ONE_AMBIGUOUS],
  ['staleness(max) > 1s', true, '7.00 s', ONE_AMBIGUOUS],
  ['versions(max) <= 0', false, '1 (from k-atomicity)', ONE_AMBIGUOUS],
  ['versions(max) <= 1', true, '1', ONE_AMBIGUOUS],
  ['staleness(p99) < 1s', false, '7.00 s', ONE_AMBIGUOUS],
  ['staleness(p50) < 1s', true, '0 ns', ONE_AMBIGUOUS],
  ['staleness(p50) < 1s', false, '200 reads could not be measured', MOSTLY_AMBIGUOUS],
  ['versions(p99) <= 0', false, '200 reads could not be measured', MOSTLY_AMBIGUOUS],
  ['staleness(p50) < 1h', true, '0 ns', MOSTLY_AMBIGUOUS],
  ['versions(max) <= 3', false, '1 read could not be measured', FAR_BEHIND],
  ['versions(max) <= 6', true, 'k-atomicity', FAR_BEHIND],
  ['versions(max) <= 0', true, '0', 'w7 w7 r7*9 w8 r8'],
  ['staleness(p50) < 1ms', true, '0 ns', 'w7@b w7@b r7@b*9 w1 w2 r2 r2 r1'],
  ['staleness(p99) < 1m', false, 'in every order of the writes', DIVERGED],
  ['versions(p99) <= 0', false, 'in every order of the writes', DIVERGED],
  ['staleness(p50) < 1h', false, '1 lost write', 'w1 r1*20 w2 final r1*5'],
  ['versions(max) < 99', false, '1 rolled-back write', 'w1 w2? r2 r1 final r1*5'],
  ['versions(max) < 99', false, '1 possibly lost write', 'w1 w2? r2 final r1'],
  ['versions(p50) < 99', false, 'lost or reordered', 'c1 c2 r1 c2'],
  ['staleness(max) < 1h', true, '13.0 s', 'w1 w2? r2 r1 final r1*6 r2'],
  ['staleness(max) < 1ms', true, '0 ns', 'w1 w2? final r1*5'],
  ['versions(max) < 9', false, 'stopped advancing', 'c1 c2 r1 c3 final r1*5'],
  ['staleness(max) < 1h', false, 'stopped advancing', 'w1@a r0@a w1@b r0@b w1@c r0@c'],
  ['visibility(max) < 9s', true, '1.00 s', 'w1@a r1@a w1@b r1@b w1@c r1@c'],
  ['visibility(max) < 9s', false, 'no read', 'w1@a r0@a w1@b r1@b w1@c r1@c'],
  ['visibility(max) < 9s', false, 'no read', 'w1@a w1@b r1@b w1@c r1@c'],
  ['versions(max) < 9', true, '2', 'c1 c2 r1 c3 final r1*5 r3'],
])('the threshold %s holds: %s, %s', (text, kept, shown, steps) => {
  expect(evaluate(text, measureSteps(steps))).toMatchObject({
    kept,
    shown: expect.stringContaining(shown),
  });
});

test('a read that misses a rolled-back write is stale only if the write still existed', () => {
  const { headline, properties } = formatStalenessReport(
    measureSteps('w1 w2? r2 r1 r2 r1*2 final r1*5'),
  );
  expect(headline).toMatch(/^1 of 10 reads was stale.*; 1 rolled-back write$/);
  expect(properties[0]).toMatch(/^ROLLED BACK: .* line 23 misses the write in line 3$/);
});

test('the headline names a Δ that no measured read accounts for', () => {
  expect(formatStalenessReport(measureSteps(ONE_AMBIGUOUS)).headline).toBe(
    'none of 3 reads was stale; 1 read not measured; Δ = 7.00 s',
  );
});
