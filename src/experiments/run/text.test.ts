import { expect, test } from 'vitest';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { SECOND } from '../../lib/duration.ts';
import { performRun } from './run.ts';
import { describeFaults } from './text.ts';

const plan = (count: number): readonly PlannedFault[] =>
  Array.from({ length: count }, (_, i) => ({
    kind: i % 10 === 0 ? 'partition' : 'kill',
    shape: 'one',
    atNs: (2 + 5 * i) * SECOND,
    durationNs: SECOND,
    seed: String(i),
  }));

test.each([
  ['run --dry-run --budget 5m', true],
  ['run --dry-run --budget 60s', true],
  ['run --dry-run', false],
])('the plan of gong %s explains --budget: %s', async (line, isExplained) => {
  const { exit, stderr } = await runWithCapturedOutput(line.split(' '), performRun);
  expect(exit).toBe(0);
  expect(/--budget limits the checker to \d.*--duration/s.test(stderr)).toBe(isExplained);
});

test('a short fault plan lists every fault', () => {
  expect(describeFaults([])).toEqual(['  faults    none']);
  expect(describeFaults(plan(2))).toEqual([
    '  faults    times are relative to the start of the workload',
    '    1. partition:one at 2.000 s for 1.00 s',
    '    2. kill:one at 7.000 s for 1.00 s',
  ]);
  expect(describeFaults(plan(20))).toHaveLength(21);
});

test('a long fault plan is summarized by kind, time range and interval', () => {
  expect(describeFaults(plan(700))).toEqual([
    '  faults    700, about every 5.00 s from 2.000 s to 3497.000 s',
    '    70   partition',
    '    630  kill',
    '    (--dry-run --json lists them all)',
  ]);
});

test('a plan of simultaneous faults shows an interval of 0', () => {
  const at = plan(30).map((fault) => ({ ...fault, atNs: 0 }));
  expect(describeFaults(at)[0]).toContain('30, about every 0 ns');
});
