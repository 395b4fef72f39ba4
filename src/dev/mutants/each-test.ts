// Tries mutants by each test, before it runs as it is.
import fc from 'fast-check';
import { beforeEach, inject, TestRunner } from 'vitest';
import { Trials } from './trials.ts';

declare module 'vitest' {
  interface ProvidedContext {
    folderOfMutants: string;
  }
}

/** So often all else has its turn before a test that does nothing counts as stuck. */
const IDLE_TURNS_MAX = 100;

const trials = new Trials(inject('folderOfMutants'));
// The same values each time; one that fails is enough.
fc.configureGlobal({ seed: 1, endOnFailure: true });

/** These tests wait for no clock and no file: where nothing happens, nothing ever will. */
async function untilStuck(): Promise<never> {
  let turns = -1;
  for (let idle = 0; idle < IDLE_TURNS_MAX; idle++) {
    await new Promise((resolve) => void setImmediate(resolve));
    if (trials.turns !== turns) idle = 0;
    turns = trials.turns;
  }
  throw new Error('the test waits for what never comes');
}

beforeEach(async ({ task }) => {
  const run = TestRunner.getTestFn(task);
  await trials.run(`${task.file.name}: ${task.name}`, async () => {
    await Promise.race([run(), untilStuck()]);
  });
});
