import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { awaitParts, runConcurrently } from './concurrency.ts';
import { startProcess } from './gong.ts';
import { Inconclusive, requireEchoedExit } from './inconclusive.ts';

test.each([
  ['Inconclusive', ['exit 2', 'exit 5', 'exit 75']],
  ['Error', ['exit 0', 'exit 1', 'exit 3', 'exit 4', 'exit 6', 'exit 64', 'exit 70', 'kill -9 $$']],
])('a program throws %s after an unexpected %j', async (name, scripts) => {
  for (const script of scripts) {
    const { ended } = startProcess(['-c', script], { id: 'exits', command: 'sh', exit: 99 });
    await expect(ended).rejects.toMatchObject({ name });
  }
});

test.each([
  ['Inconclusive', 'exit 5 (proved nothing)   seed 1\nexit 5\n'],
  ['Inconclusive', 'exit 75\nGONG-E510\n'],
  ['Error', 'exit 0\n'],
  ['Error', 'exit 1 (violation)   seed 1\n'],
])('a script that must echo exit 1 throws %s after %j', (name, output) => {
  expect(() => requireEchoedExit(output, 1)).toThrow(expect.objectContaining({ name }));
  expect(() => requireEchoedExit(`exit 1\n${output}`, 1)).not.toThrow();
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
