// Tries the setups that `trySetupsInParallel` sends. An error ends the process.
import { on } from 'node:events';
import { defined } from '../../lib/assert.ts';
import type { SetupRequest } from './parallel.ts';
import { drawSetup, listCombinations } from './setups.ts';
import { observeSetup } from './trials.ts';

const combinations = new Map(listCombinations().map((one) => [one.name, one]));
for await (const [request] of on(process, 'message', { close: ['disconnect'] })) {
  const { name, seed }: SetupRequest = request;
  const combination = defined(combinations.get(name), `no combination is named ${name}`);
  process.send?.(await observeSetup(drawSetup(combination, seed)));
}
