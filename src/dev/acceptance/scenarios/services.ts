import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { RunJson } from '../../../report/json.ts';
import { createTempDirectory, type ProcessResult, ROOT, startProcess } from '../gong.ts';
import { Inconclusive } from '../inconclusive.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';
import { installTarball } from '../tarball.ts';

const SHOP = '--target ./shop/target.ts --workload ./shop/workload.ts';
const LOAD = '--rate 200/s --no-html --json';
const BROKEN_INVARIANTS: Readonly<Record<string, string>> = {
  retry: 'an acknowledged payment is charged once',
  cache: 'a price is never outdated',
  lock: 'no invoice number is issued twice',
  transfer: 'the balances add up',
};

type Command = (line: string, exit?: number) => Promise<ProcessResult>;

/** Copies the examples into a project that has the installed package, and returns its command. */
async function createProject(cwd: string, id: string): Promise<Command> {
  const installed = await installTarball(id);
  for (const name of ['shop', 'properties'])
    await cp(path.join(ROOT, 'docs/examples', name), path.join(cwd, name), { recursive: true });
  await writeFile(path.join(cwd, 'package.json'), '{ "type": "module" }');
  await mkdir(path.join(cwd, 'node_modules'));
  for (const name of ['gong', 'pg', 'ioredis']) {
    const source = name === 'gong' ? installed : path.join(ROOT, 'node_modules');
    await symlink(path.join(source, name), path.join(cwd, 'node_modules', name));
  }
  const program = path.join(installed, 'gong/src/cli/gong.mjs');
  return (line, exit) =>
    startProcess([program, ...line.split(' ')], { id, cwd, ...(exit !== undefined && { exit }) })
      .ended;
}

function requireBroken({ stdout }: ProcessResult, invariant: string | undefined): void {
  const { diagnoses }: RunJson = JSON.parse(stdout);
  const titles = (diagnoses ?? []).map(({ title }) => title);
  must(titles.includes(`Invariant "${invariant}" is broken`), `diagnosed: ${titles.join(', ')}`);
}

export const services: Scenario = {
  name: 'services',
  promise:
    'from the installed package, on PostgreSQL and Redis: a correct service passes faults on its ' +
    'links, instances and servers, and faulty ones break their invariants',
  needs: ['postgres', 'redis'],
  isQuiet: true,
  async run({ id, log }) {
    const lines = (await readFile(path.join(ROOT, 'docs/examples/shop/target.ts'), 'utf8')).split(
      '\n',
    );
    must(lines.length - 1 <= 30, `the target file has ${lines.length - 1} lines`);
    await using directory = await createTempDirectory();
    const run = await createProject(directory.path, id);
    const faults = 'reset:all-response-from=db,partition:from=cache,pause:one,kill:role=db';
    const timing = '--nemesis-interval 2s --fault-duration 1s';
    await run(`run ${SHOP} --nemesis ${faults} ${timing} --duration 12s ${LOAD}`, 0);
    for (const [bug, fault] of [
      ['retry', 'reset:all-response-from=db'],
      ['transfer', 'reset:all-response-from=db'],
    ] as const) {
      const flags = `--set bug=${bug} --nemesis ${fault} --nemesis-interval 3s --fault-duration 2500ms`;
      const result = await run(`run ${SHOP} ${flags} --duration 7s ${LOAD}`, 1);
      requireBroken(result, BROKEN_INVARIANTS[bug]);
    }
    await run('check results/latest --workload ./shop/workload.ts', 1);
    log('the shop passes, and its bugs break their invariants');

    const kills = '--nemesis kill:all --nemesis-interval 1s --fault-duration 300ms --duration 8s';
    for (const [file, flags, invariant] of [
      ['rate-limit', '--duration 3s', 'at most 5 requests pass in 300 ms'],
      ['receipts', '--duration 3s', 'a repeated key returns the same receipt'],
      ['jobs', kills, 'every acknowledged job runs at least once'],
    ] as const) {
      const line = `run --target ./properties/target.ts --workload ./properties/${file}.ts ${flags} ${LOAD}`;
      await run(line, 0);
      requireBroken(await run(`${line} --set bug=yes`, 1), invariant);
    }
    log('each of the three properties holds for the correct service, and not for the faulty one');

    const bench = `bench ${SHOP} --connections 2 --duration 1s --warmup 0s --json`;
    const thresholds = '--threshold p99(pay)<60s --threshold rate(price)>1000000000/s';
    const { stdout } = await run(`${bench} --max-error-rate 100% ${thresholds}`, 3);
    const kept = JSON.parse(stdout).thresholds.map((one: { kept: boolean }) => one.kept);
    must(kept.join() === 'true,false', `the thresholds of two functions were kept: ${kept}`);

    await run(`init ${SHOP} --ci github --no-check`, 0);
    const workflow = await readFile(
      path.join(directory.path, '.github/workflows/gong.yml'),
      'utf8',
    );
    must(/^ +- run: npx --no -- gong target fetch postgres redis$/m.test(workflow), workflow);
    await run('nightly --dry-run', 0);
    await assertNoProcessLeft(id);
  },
};

/** `GONG_TARGETS` selects bugs, and `none` the correct service. */
export const serviceHunts: Scenario = {
  name: 'service-hunts',
  promise:
    'a hunt finds each bug of the shop within two minutes, and its replay passes after the fix; ' +
    'the correct shop passes 15 minutes without an undecided check',
  needs: ['postgres', 'redis'],
  isLengthy: true,
  nightlyOnly: 'its result depends on the speed of the machine',
  measures: 'rates',
  async run({ id, isShort, log, requireSuccesses }) {
    await using directory = await createTempDirectory();
    const run = await createProject(directory.path, id);
    for (const bug of selectTargets([...Object.keys(BROKEN_INVARIANTS), 'none'])) {
      if (bug === 'none') {
        const { stdout } = await run(`hunt ${SHOP} --budget ${isShort ? 1 : 15}m --json`, 0);
        const { trials, trialLog }: HuntResult = JSON.parse(stdout);
        if (trialLog.some(({ exit }) => exit === 2))
          throw new Inconclusive('a check was undecided');
        log(`correct: ${trials.passed} trials passed, ${trials.inconclusive} inconclusive`);
        continue;
      }
      await requireSuccesses([4, 5], async (seed) => {
        const { stdout } = await run(
          `hunt ${SHOP} --set bug=${bug} --seed ${seed} --budget 2m --no-shrink --json`,
        );
        const [finding] = (JSON.parse(stdout) as HuntResult).findings;
        log(
          `${bug}, seed ${seed}: ${finding ? `${finding.name} after ${Math.round(finding.foundNs / 1e9)} s` : 'nothing'}`,
        );
        if (finding === undefined) return false;
        must(finding.name.includes(BROKEN_INVARIANTS[bug] ?? ''), finding.sentence);
        await run(`run --schedule ${finding.replayFile} --set bug=none --no-html`, 0);
        return finding.foundNs <= 120e9;
      });
    }
  },
};
