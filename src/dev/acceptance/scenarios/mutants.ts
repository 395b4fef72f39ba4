import { start } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** Core and driver hold few lines that nobody would miss. */
export const mutants: Scenario = {
  name: 'mutants',
  promise:
    'nine of ten small changes of the core and the driver are noticed by tests or simulated runs',
  async run({ isShort, id, say }) {
    const sample = isShort ? ['--sample', '20', '--seed', '1'] : [];
    const { code, stdout, stderr } = await start(['src/dev/mutants/main.ts', ...sample], { id })
      .ended;
    must(code === 0, `exit ${code}: ${stdout}${stderr}`);
    for (const line of stdout.trim().split('\n')) say(line);
  },
};
