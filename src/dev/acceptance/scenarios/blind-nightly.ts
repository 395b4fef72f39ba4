import path from 'node:path';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import {
  formatProcessResult,
  gong,
  ROOT,
  createTempDirectory,
  RUN_FROM_SOURCE_ENV,
} from '../gong.ts';
import { Inconclusive, requireExit } from '../inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const ALWAYS_VALID_STUB_PATH = path.join(ROOT, 'src/dev/acceptance/testdata/always-valid.mjs');

const BUG_FREE_SUITE_COUNT = 20;
/** The hunt takes half of it. */
const SHORT_BUDGET = '100s';

export const blindNightly: Scenario = {
  name: 'blind-night',
  promise:
    'a nightly run whose verdicts are forced to pass exits 5, because it misses its planted ' +
    'bugs; a sound one reports its detection rate',
  nightlyOnly: 'its self-tests must fit into a time budget',
  isLengthy: true,
  async run(context) {
    const { isShort, id, log } = context;
    await using results = await createTempDirectory();
    const args = ['nightly', '--budget', isShort ? SHORT_BUDGET : '3m', '--json'];
    const ended = await gong([...args, '--results-dir', results.path], {
      id,
      env: { ...RUN_FROM_SOURCE_ENV, NODE_OPTIONS: `--import=${ALWAYS_VALID_STUB_PATH}` },
    });
    requireExit(ended.code, [0, 5], formatProcessResult(ended));
    const { controls, findings, blind } = JSON.parse(ended.stdout) as NightlyResult;
    must(findings.length === 0, 'the nightly run reported a finding');
    if (controls.planted === 0) throw new Inconclusive('the budget left no time for a self-test');
    requireExit(ended.code, 5, formatProcessResult(ended));
    log(`found ${controls.found} of ${controls.planted} planted bugs: ${blind}`);
    if (!isShort) await runBugFreeSuites(context);
  },
};

/** Runs short nightly suites on the reference node, each continuing the log of the previous one. */
async function runBugFreeSuites({ id, log }: ScenarioContext): Promise<void> {
  await using results = await createTempDirectory();
  for (let night = 1; night <= BUG_FREE_SUITE_COUNT; night++) {
    const args = ['nightly', '--budget', SHORT_BUDGET, '--results-dir', results.path];
    const { stdout } = await gong(args, { id, exit: 0 });
    const power = stdout.split('\n').find((line) => line.includes('with 95 % confidence'));
    must(power !== undefined, `the summary does not report the detection rate\n${stdout}`);
    log(`night ${night}: ${power}`);
  }
}
