import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { ReportedAnomaly } from '../../../../checker/index.ts';
import type { RunJson } from '../../../report/json.ts';
import { runPaths } from '../../../results/paths.ts';
import { PLANTED_STORES, type IsolationBugDefinition } from '../../../targets/planted/stores.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const DETECTION_SECONDS_MAX = 60;
const SEEDS = ['1', '2', '3', '4', '5'];
/** The first store has only one anomaly, so its run can stop at the first violation. */
const SHORT_FORM_STORES = ['txn-g2-item', 'txn-none'];

export const plantedIsolation: Scenario = {
  name: 'planted-isolation',
  promise: `gong run --defect finds each store with weaker isolation within ${DETECTION_SECONDS_MAX} s and names the transactions; the correct store passes`,
  measures: 'limits',
  async run(context) {
    const { isShort, log } = context;
    await using results = await createTempDirectory();
    for (const store of PLANTED_STORES.values()) {
      if (isShort && !SHORT_FORM_STORES.includes(store.name)) continue;
      const seconds: string[] = [];
      for (const seed of isShort ? SEEDS.slice(0, 1) : SEEDS) {
        const args = ['--seed', seed, '--results-dir', results.path];
        seconds.push((await runPlantedStore(store, args, context)).toFixed(0));
      }
      log(`${store.name}: ${store.anomaly ?? 'no anomaly'} in ${seconds.join(', ')} s`);
    }
    const flags = '--defect client-invents-values --workload list-append --nodes 1 --duration 5s';
    const args = ['run', ...flags.split(' '), '--results-dir', results.path];
    const { stdout } = await gong(args, { id: context.id, exit: 1 });
    must(stdout.includes('unwritten-element'), stdout);
    log('client-invents-values: unwritten-element');
  },
};

/** Runs a planted store, checks the result, and returns the duration in seconds. */
async function runPlantedStore(
  { name, anomaly }: IsolationBugDefinition,
  args: readonly string[],
  { id, isShort, limit }: ScenarioContext,
): Promise<number> {
  // Some stores show several anomalies, and the first to occur may be another one.
  const isUntilFound = isShort && anomaly !== undefined;
  const time = isUntilFound
    ? ['--duration', '60s']
    : ['--duration', '3s', '--no-stop-on-violation'];
  const options = { id, exit: anomaly === undefined ? 0 : 1 };
  const command = ['run', '--defect', name, '--json', ...time, ...args];
  const { seconds, stdout } = await gong(command, options);
  limit(`${name}: seconds`, seconds, { max: DETECTION_SECONDS_MAX });
  const { verdict, directory }: RunJson = JSON.parse(stdout);
  const again = await gong(['check', directory], options);
  if (anomaly === undefined) return seconds;
  const found = verdict?.transactions?.anomalies.find((its) => its.name === anomaly);
  must(found?.isAllowed === false, `${name}: ${anomaly} is no violation\n${again.stdout}`);
  checkTransactionsCited(directory, found);
  return seconds;
}

/**
 * Checks that each transaction of the evidence is in the explanation and at its line of the
 * history.
 */
function checkTransactionsCited(directory: string, { name, transactions }: ReportedAnomaly): void {
  const { history, failureDir } = runPaths(directory);
  const lines = readFileSync(history, 'utf8').split('\n');
  const explained = readFileSync(path.join(failureDir, 'explain.md'), 'utf8');
  must(transactions.length > 0, `${name} names no transaction`);
  for (const description of transactions) {
    const [location = description, line, process] =
      /^line (\d+), process (\d+)/.exec(description) ?? [];
    const event = lines[Number(line) - 1] ?? '';
    must(event.includes(`"process":${process},`), `${description} is not in the history: ${event}`);
    must(explained.includes(location), `explain.md does not name ${description}`);
  }
}
