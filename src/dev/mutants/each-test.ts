// This setup file runs each test once for every mutant, before the test's normal run.
import fc from 'fast-check';
import { beforeEach, inject, TestRunner } from 'vitest';
import { MutantTrialRunner } from './trials.ts';

declare module 'vitest' {
  interface ProvidedContext {
    folderOfMutants: string;
  }
}

/** A test counts as stuck after this many event-loop turns without progress. */
const IDLE_EVENT_LOOP_TURNS_MAX = 100;

const trials = new MutantTrialRunner(inject('folderOfMutants'));
// Inputs must be the same for every mutant, and shrinking is not needed.
fc.configureGlobal({ seed: 1, endOnFailure: true });

/** These tests use no timer or file, so a test without progress will never finish. */
async function rejectWhenTestIsStuck(): Promise<never> {
  let turns = -1;
  for (let idle = 0; idle < IDLE_EVENT_LOOP_TURNS_MAX; idle++) {
    await new Promise((resolve) => void setImmediate(resolve));
    if (trials.turns !== turns) idle = 0;
    turns = trials.turns;
  }
  throw new Error('the test is stuck');
}

beforeEach(async ({ task }) => {
  const run = TestRunner.getTestFn(task);
  await trials.run(`${task.file.name}: ${task.name}`, async () => {
    await Promise.race([run(), rejectWhenTestIsStuck()]);
  });
});
