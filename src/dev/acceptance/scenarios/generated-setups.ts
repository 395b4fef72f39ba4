import { startProcess } from '../gong.ts';
import type { Scenario } from '../scenario.ts';

export const generatedSetups: Scenario = {
  name: 'generated-setups',
  promise: 'in 20,000 generated setups, no correct store fails and no visible bug passes',
  nightlyOnly: 'it tries new seeds, and the slow tests run every combination with a fixed one',
  isLengthy: true,
  async run({ isShort, id, log }) {
    const args = ['src/dev/generator/main.ts', '--count', isShort ? '1000' : '20000'];
    const { stdout } = await startProcess(args, { id, exit: 0 }).ended;
    for (const line of stdout.trim().split('\n')) log(line);
  },
};
