import { expect, test } from 'vitest';
import { IsolationBudget } from './budget.ts';
import { decideLevels } from './decide-levels.ts';
import { IsolationFindings } from './findings.ts';
import { DEFAULT_LEVELS, type Level } from './levels.ts';
import { runTask, type WorkMeter } from './task.ts';

/**
 * Decides `wanted` for a million transactions, with searches that succeed after the given millions
 * of steps. Returns the millions of steps that each search had taken at the time of the verdict.
 */
function countSteps(wanted: Level, needed: Record<string, number>) {
  const findings = new IsolationFindings(DEFAULT_LEVELS);
  const taken: Record<string, number> = {};
  const inference = {
    problem: { edges: { transactions: 1e6 } },
    needsSearch: () => true,
    *search(level: Level, { meter }: { meter: WorkMeter }) {
      while (meter.steps < (needed[level] ?? 0) * 1e6) {
        meter.steps += 1e6;
        if (findings.isUndecided(wanted)) taken[level] = meter.steps / 1e6;
        yield;
      }
      findings.markSatisfied(level);
    },
  };
  const context = { budget: new IsolationBudget({}), findings, history: {} };
  runTask(decideLevels(context as never, inference as never, {} as never, wanted));
  return taken;
}

test('a search with real time suspends a long search without real time', () => {
  const taken = countSteps('serializable', { serializable: 1000, 'strict-serializable': 200 });
  expect(taken).toEqual({ serializable: 20, 'strict-serializable': 200 });
});

test('the requested search resumes alone if the search with real time is long too', () => {
  const taken = countSteps('serializable', { serializable: 100, 'strict-serializable': 2000 });
  expect(taken).toEqual({ serializable: 100, 'strict-serializable': 253 });
});

test.each([
  ['serializable', 10],
  ['strong-snapshot-isolation', 100],
] as const)('the search for %s is not suspended within %i million steps', (level, steps) => {
  const taken = countSteps(level, { [level]: steps, 'strict-serializable': 200 });
  expect(taken).toEqual({ [level]: steps, 'strict-serializable': steps });
});
