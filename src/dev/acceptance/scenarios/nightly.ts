import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { startStore, STORE_TARGET_FILE } from '../external-store.ts';
import { must, type Scenario } from '../scenario.ts';

const TEST_ROUND_COUNT = 5;

export const nightly: Scenario = {
  name: 'nightly',
  promise:
    'a nightly run of 3 minutes finds a store that loses one write in 500, and prints a ' +
    'command that reproduces the failure',
  nightlyOnly: 'its search must succeed within a time budget',
  isLengthy: true,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    for (let round = 1; round <= (isShort ? 1 : TEST_ROUND_COUNT); round++) {
      await using folder = await createTempDirectory();
      // The short form has few operations on a busy machine, so it loses more writes.
      await using store = await startStore(id, { loseEvery: isShort ? 50 : 500 });
      const options = { endpoints: store.url, ...(isShort && { duration: '10s' }) };
      const targets = [{ target: STORE_TARGET_FILE, name: 'store', options }];
      const config = path.join(folder.path, 'gong.config.json');
      writeFileSync(config, JSON.stringify({ suites: { nightly: { targets } } }));
      const results = path.join(folder.path, 'results');
      const budget = isShort ? '90s' : '3m';
      const args = ['nightly', '--config', config, '--budget', budget];
      const { stdout } = await gong([...args, '--json', '--results-dir', results], { id, exit: 1 });
      const result = JSON.parse(stdout) as NightlyResult;
      // Which kinds of anomaly a few short runs show depends on their timing.
      const names = result.findings.map(({ name }) => name);
      must(isShort || names.length === 1, `several findings for one defect: ${names.join('; ')}`);
      const [finding] = result.findings;
      const again = finding?.again;
      must(again !== undefined && again !== null, 'the finding has no command that reproduces it');
      // A busy machine may leave no time for three more runs.
      limit(`failures in ${again.runs} runs of the command`, again.failed, { min: 3 });
      const directory = path.join(results, 'nights', result.night);
      for (const file of ['summary.md', 'junit.xml', 'night.json']) {
        must(existsSync(path.join(directory, file)), `there is no ${file}`);
      }
      must(
        readFileSync(path.join(directory, 'summary.md'), 'utf8').includes(again.command),
        'the summary has no command',
      );
      log(
        `night ${round}: ${finding?.runs.length} runs saw it in ${result.seconds} s; ` +
          `again in ${again.failed} of ${again.runs} runs ${again.how}`,
      );
    }
  },
};
