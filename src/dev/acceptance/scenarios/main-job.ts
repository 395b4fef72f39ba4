import { existsSync, readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { ROOT, gong, createTempDirectory, runShellScript, RUN_FROM_SOURCE_ENV } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const EXPECTED_RUN_FILES =
  'manifest.json history.jsonl cluster.jsonl verdict.json stats.json summary.csv ops.csv junit.xml ' +
  'summary.md run.log logs/n1.log logs/n5.log';

const START_SECONDS_MAX = 35;

export const mainJob: Scenario = {
  name: 'main-job',
  promise:
    'npm ci && npm start passes in under 90 s on a fresh clone, and npm start alone in 35 s; ' +
    'npm ci && npm test passes; ' +
    'ten seeds of that run pass, each with an election that a fault caused',
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using directory = await createTempDirectory();
    const clone = isShort ? ROOT : path.join(directory.path, 'gong');
    // A fresh clone lacks `../shared`, so its tests must be allowed to skip.
    const env = { ...RUN_FROM_SOURCE_ENV, GONG_REQUIRE: '' };
    const sh = (script: string, cwd: string) => runShellScript(script, cwd, id, env);
    if (!isShort) await sh(`git clone -q ${ROOT} ${clone}`, directory.path);
    const install = isShort ? '' : 'npm ci && ';
    const started = await sh(`node --version && ${install}npm start`, clone);
    limit(`seconds of ${install}npm start`, started.seconds, { max: 90 });
    must(/^LINEARIZABLE$/m.test(started.stdout), `no verdict:\n${started.stdout}`);
    const latest = realpathSync(path.join(clone, 'results/latest'));
    for (const file of EXPECTED_RUN_FILES.split(' '))
      must(existsSync(path.join(latest, file)), `${file} is missing`);
    const [version = '?'] = started.stdout.split('\n');
    log(`npm start from Node ${version}: ${started.seconds.toFixed(1)} s, every file there`);
    if (isShort) return;
    const { seconds } = await sh('npm start', clone);
    limit('seconds of npm start alone', seconds, { max: START_SECONDS_MAX });
    await checkBundleKept(clone, id);
    log('the first npx gong changed no file of the bundle');
    for (let seed = 1; seed <= 10; seed++) log(await checkSeed(seed, id));
    const tested = await sh('npm ci --ignore-scripts && npm test', clone);
    log(`npm test: ${/Tests\s.*/.exec(stripVTControlCharacters(tested.stdout))?.[0] ?? ''}`);
  },
};

/** The first `npx gong` of a clone installs a link to it, which runs the script `prepare`. */
async function checkBundleKept(clone: string, id: string): Promise<void> {
  const list = "find dist -printf '%p %i %T@\\n' | sort";
  const script = `${list} >../before && npx --cache ../npm gong --version && ${list} | diff ../before -`;
  await runShellScript(script, clone, id);
}

/** Checks that a run follows the plan of its seed and forces an election. Returns a summary. */
async function checkSeed(seed: number, id: string): Promise<string> {
  await using results = await createTempDirectory();
  const command = `run --nodes 5 --nemesis partition,kill --seed ${seed} --duration 30s --json`;
  const args = [...command.split(' '), '--results-dir', results.path];
  const { plan } = JSON.parse((await gong([...args, '--dry-run'], { id })).stdout);
  const { faults, directory } = JSON.parse((await gong(args, { id, exit: 0 })).stdout);
  const elections = faults.filter((fault: { election?: unknown }) => fault.election);
  must(elections.length > 0, `seed ${seed}: no fault caused an election`);
  const manifest = JSON.parse(readFileSync(path.join(directory, 'manifest.json'), 'utf8'));
  must(JSON.stringify(manifest.plan) === JSON.stringify(plan), `seed ${seed} gave two plans`);
  await assertNoProcessLeft(id);
  return `seed ${seed}: ${faults.length} faults, ${elections.length} with an election`;
}
