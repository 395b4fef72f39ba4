import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { RunJson } from '../../../report/json.ts';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../gong.ts';
import { STORES_DIR } from '../own-stores.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const TARGET = path.join(STORES_DIR, 'mailer/target.mjs');
const STORE = `--target ${TARGET} --rate 100/s`;
const RULES = `export const invariants = {
  arrives: ({ operations, final }) => operations.map((one) => one.outcome !== 'ok' || final.includes(one.input)),
  once: ({ final }) => new Set(final).size === final.length,
};`;
const WORKLOAD = `import { invariants } from './rules.mjs';
export const workload = {
  operations: { mail: ({ operations }) => operations.length },
  finalRead: { f: 'inbox', within: process.env.WITHIN ?? '500ms' },
  invariants,
};`;
const EXIT_FAULT = `export const nemesis = {
  effects: ['may-restart-node'],
  async inject({ nodes: [{ url }] }) {
    await fetch(url + '/exit').catch(() => {});
    setInterval(() => fetch(url + '/exit').catch(() => {}), 500).unref();
  },
};`;

async function createProject(id: string) {
  const directory = await createTempDirectory();
  const cwd = directory.path;
  const start = (line: string, exit: number, env: NodeJS.ProcessEnv = {}) =>
    startProcess([GONG_PROGRAM, ...line.split(' '), '--json'], { id, cwd, env, exit });
  return {
    ...directory,
    start,
    run: async <Result = RunJson>(...command: Parameters<typeof start>): Promise<Result> =>
      JSON.parse((await start(...command).ended).stdout),
    write: (file: string, content: string | object): void =>
      writeFileSync(
        path.join(cwd, file),
        typeof content === 'string' ? content : JSON.stringify(content),
      ),
    read: (file: string): string => readFileSync(path.resolve(cwd, file), 'utf8'),
  };
}

export const exemptions: Scenario = {
  name: 'exemptions',
  promise:
    'late work, known violations and custom faults excuse nothing beyond their time, key and ' +
    'invariant, and a replay confirms a fix only under the terms of its finding',
  async run({ id, log }) {
    await using project = await createProject(id);
    const { run, write, read } = project;
    write('rules.mjs', RULES);
    write('mail.mjs', WORKLOAD);
    const mail = `${STORE} --workload ./mail.mjs`;
    const line = `run ${mail} --duration 3s --no-html --operation-timeout 10s`;
    await run(`${line} --audit`, 0);
    await run(`${line} --set bug=resend`, 1, { WITHIN: '5s' });
    await run(`${line} --set bug=forget --audit`, 1);
    log('a second delivery before the deadline and a loss in the audit are violations');

    const entry = {
      target: 'mailer',
      workload: './mail.mjs',
      check: 'linearizable',
      reason: 'known',
      expires: '2999-01-01',
    };
    write('known.json', [{ ...entry, invariant: 'arrives' }]);
    await run(`${line} --set bug=drop --expect known.json`, 0);
    write('known.json', [
      { ...entry, key: 'k0' },
      { ...entry, invariant: 'once' },
    ]);
    const { anomalies } = await run(`${line} --set bug=drop --expect known.json`, 1);
    must(
      anomalies?.find(({ excusedBy }) => excusedBy !== null)?.count === 1,
      JSON.stringify(anomalies),
    );
    log('a known violation covers only its key and its invariant');

    write('exit.mjs', EXIT_FAULT);
    write('early.mjs', WORKLOAD.replace('within:', "wait: '0s', within:"));
    const exits = '--nemesis ./exit.mjs --nemesis-interval 10s --fault-duration 2s --duration 60s';
    const crashed = await run(
      `run ${STORE} --workload ./early.mjs ${exits} --stop-on-violation`,
      6,
    );
    const summary = read(`${crashed.directory}/summary.md`);
    must(summary.includes('exited during the fault ./exit.mjs'), summary);
    for (const file of ['summary.md', 'junit.xml'])
      must(
        read(`${crashed.directory}/${file}`).includes('may go unnoticed'),
        `${file} lacks the note`,
      );
    log(
      'an exit after the heal of a custom fault is a crash, and the reports name what was skipped',
    );

    const hunt = `hunt ${mail} --set bug=drop --nemesis none --no-audit --jobs 1 --no-shrink`;
    const { findings } = await run<HuntResult>(hunt, 1);
    write('replay.json', {
      ...JSON.parse(read(findings[0]?.replayFile ?? '')),
      reproduction: { passesToConfirm: 1 },
    });
    const confirms = async (flags: string): Promise<boolean> =>
      (
        await run<{ confirmsFix: boolean }>(
          `run --schedule replay.json --until-failure 1 ${flags}`,
          0,
        )
      ).confirmsFix;
    must(await confirms('--set bug=none'), 'the fix was not confirmed');
    must(
      !(await confirms('--set bug=none --set promise=weaker')),
      'another promise confirmed a fix',
    );
    write('rules.mjs', RULES.replace("one.outcome !== 'ok'", 'true'));
    must(!(await confirms('--no-html')), 'a weaker invariant confirmed a fix');
  },
};

export const hangingStore: Scenario = {
  name: 'hanging-store',
  promise:
    'a trial stops at a stall, and a hunt or nightly run that a signal ends while its store hangs ' +
    'keeps that run and exits with 5',
  async run({ id, log }) {
    await using project = await createProject(id);
    const env = { HANG_FILE: path.join(project.path, 'unanswered') };
    const interrupt = async (line: string): Promise<HuntResult> => {
      project.write('unanswered', '');
      const { child, ended } = project.start(line, 5, env);
      // Each of the four clients then has had ten timeouts.
      const isHanging = (): boolean =>
        statSync(env.HANG_FILE).size >= 44 || child.exitCode !== null;
      await Promise.all([
        ended,
        waitUntil('unanswered requests', 300_000, isHanging).then(() => child.kill('SIGINT')),
      ]);
      const result: HuntResult = JSON.parse((await ended).stdout);
      const history = path.resolve(
        project.path,
        result.reasons[0]?.directory ?? '',
        'history.jsonl',
      );
      must(existsSync(history), `the run was not kept: ${JSON.stringify(result.reasons)}`);
      return result;
    };
    const hunt = `hunt ${STORE} --workload rw-register --set bug=hang --nemesis none --concurrency 4 --jobs 1 --no-shrink`;
    const { findings } = await project.run<HuntResult>(`${hunt} --progress-timeout 4s`, 3, env);
    must(
      project.read(`${findings[0]?.directory}/run.log`).includes('ends early: stall'),
      'the trial went on',
    );
    const { trialLog } = await interrupt(
      `${hunt} --progress-timeout 40s --operation-timeout 1500ms`,
    );
    must(trialLog.length === 1, 'the interrupted trial is not listed');
    log(`hunt: ${trialLog[0]?.why}`);
    const options = { duration: '2m', rate: '100/s', concurrency: 4 };
    const targets = [{ target: TARGET, settings: [{ bug: 'hang' }] }];
    const nightly = { targets, workloads: ['rw-register'], nemeses: ['none'], options };
    project.write('gong.config.json', { suites: { nightly } });
    log(`nightly: ${(await interrupt('nightly --budget 10m')).reasons[0]?.text}`);
  },
};

export const serviceLifeCycle: Scenario = {
  name: 'service-life-cycle',
  promise:
    'a service may have a migration tool, create its tables at its start, and exit during an ' +
    'outage if its target declares that',
  needs: ['postgres'],
  async run({ id, log }) {
    await using project = await createProject(id);
    const run = (flags: string, db: object, exit: number) =>
      project.start(`run ${STORE} --workload rw-register --no-html ${flags}`, exit, {
        DB: JSON.stringify(db),
        DATABASE_URL: 'postgres://127.0.0.1:1/of-the-user',
      }).ended;
    const migrate = (table: string) => ({
      command: process.execPath,
      args: ['./migrate.mjs', table],
    });
    await run('--nodes 3 --duration 3s --operation-timeout 10s', { init: './schema.sql' }, 0);
    const { stderr } = await run('--duration 3s', { init: migrate('(') }, 64);
    must(stderr.includes('GONG-E961'), stderr);
    project.write('outage.json', {
      schema: 1,
      faults: [{ kind: 'kill', shape: 'role=db', at: '3s', duration: '2s' }],
    });
    const outage =
      '--schedule outage.json --duration 10s --progress-timeout 60s --stop-on-violation';
    await run(outage, { init: migrate('mails') }, 6);
    await run(outage, { init: migrate('mails'), exitOnOutage: true }, 0);
    log('an exit during an outage is a crash only without exitOnOutage');
  },
};
