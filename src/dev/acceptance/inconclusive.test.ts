import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { awaitParts, runConcurrently } from './concurrency.ts';
import { startProcess } from './gong.ts';
import { Inconclusive } from './inconclusive.ts';

test.each([
  ['Inconclusive', ['exit 2', 'exit 5', 'exit 75']],
  ['Error', ['exit 0', 'exit 1', 'exit 3', 'exit 4', 'exit 6', 'exit 64', 'exit 70', 'kill -9 $$']],
])('a program throws %s after an unexpected %j', async (name, scripts) => {
  for (const script of scripts) {
    const { ended } = startProcess(['-c', script], { id: 'exits', command: 'sh', exit: 99 });
    await expect(ended).rejects.toMatchObject({ name });
  }
});

test.each([new Error('second'), new Inconclusive('second')])(
  'concurrent parts are inconclusive only if a slower part with an $name is',
  async (later) => {
    const run = async (error: Error): Promise<void> => {
      if (error === later) await setImmediate();
      throw error;
    };
    const errors = [new Inconclusive('first'), later];
    const expected = { name: later.name, message: expect.stringContaining('second') };
    await expect(awaitParts(errors.map(run))).rejects.toMatchObject(expected);
    await expect(runConcurrently(errors, 2, run)).rejects.toMatchObject(expected);
  },
);
