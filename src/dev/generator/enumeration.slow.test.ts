import { expect, test } from 'vitest';
import { drawSetups, listCombinations } from './setups.ts';
import { Tally, UNDECIDED_SHARE_MAX } from './tally.ts';
import { trySetup } from './trials.ts';

// The seed is fixed, so that only a change of Gong can change a result. `npm run generate` tries new seeds.
test(
  'every combination of command, promise, workload and behaviour gets the right result',
  { timeout: 3_600_000 },
  async () => {
    const tally = new Tally();
    for (const setup of drawSetups(listCombinations(), '1')) tally.add(await trySetup(setup));
    expect.soft(tally.unexpected).toEqual([]);
    expect.soft(tally.undecidedShare).toBeLessThanOrEqual(UNDECIDED_SHARE_MAX);
  },
);
