// Each command line has a text file with the options that the harness receives, and with what the
// report of the servers changes. Run this test with -u after an intended change, and read the difference.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import type { PlanSections, RecordedPlan } from './testing/record-plans.ts';
import { ScratchProject } from './testing/scratch-project.ts';

const GOLDEN_DIR = path.join(import.meta.dirname, 'testing', 'testdata', 'plans');
const PRELOAD = new URL('./testing/record-plans.ts', import.meta.url).href;
const MAIN = fileURLToPath(new URL('../cli/main.ts', import.meta.url));

const MARIADB = '--target mariadb --endpoints mysql://127.0.0.1:1,mysql://127.0.0.1:2';
const REDIS = '--target redis --endpoints redis://127.0.0.1:1,redis://127.0.0.1:2';
const MARIADB_STACK = '--target mariadb --compose mariadb.json';
const REDIS_STACK = '--target redis --compose redis.json';
const ETCD = '--target etcd --endpoints http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3';

/** The servers have a replica, snapshot isolation and a synced log, none of which Gong assumes. */
const REPORTS = {
  mariadb: { 'mariadb.galera': 'false', 'mariadb.snapshotIsolation': 'true' },
  redis: { 'redis.fsync': 'always', 'redis.hasSentinels': 'false' },
};

const COMMAND_LINES = {
  'run-default': 'run',
  'run-faults': 'run --nodes 3 --nemesis partition,kill --audit --stop-on-violation --sessions',
  'run-stale-reads': 'run --read-mode stale --read-from leader --rtt 20ms --allow-documented',
  'run-thresholds': 'run --read-mode stale --rate 50/s --threshold staleness(max)<2s',
  'run-planted-bug': 'run --nodes 1 --defect client-loses-writes --max-disk 1GiB',
  'run-convergence': 'run --workload g-set --read-mode stale --nemesis partition',
  'run-renamed-functions': 'run --workload churn --until-failure 3',
  'run-transactions':
    'run --target postgres --nodes 2 --isolation repeatable-read --allow G-single',
  'run-docker': 'run --cluster docker --nodes 3 --nemesis kill',
  'run-netns': 'run --cluster netns --nodes 3 --nemesis pause',
  'run-maelstrom': 'run --bin true --workload lin-kv --rate 10/s',
  'run-remote': `run ${ETCD} --ssh a,b,c --nemesis pause --audit`,
  'run-endpoints': `run ${MARIADB} --read-from leader`,
  'run-endpoints-transactions': `run ${MARIADB} --isolation repeatable-read`,
  'run-endpoints-proxy': `run ${ETCD} --replicas-behind n2`,
  'run-compose': `run ${MARIADB_STACK} --read-from leader --nemesis kill --audit`,
  'run-compose-transactions': `run ${MARIADB_STACK} --isolation repeatable-read`,
  'run-compose-excuses': `run ${REDIS_STACK} --read-mode primary --allow-documented --stop-on-violation --audit`,
  'mixed-default':
    'run --workload churn,txn,set --rate 100/s --nemesis kill --audit --set workload.readShare=0.2',
  'mixed-weak-first': 'run --target redis --read-mode any --workload register,queue',
  'mixed-weak-second': 'run --target redis --read-mode any --workload queue,register',
  'mixed-known-violations':
    'run --workload register,set --expect known.json --stop-on-violation --audit',
  'mixed-endpoints': `run ${MARIADB} --workload list-append,register --isolation repeatable-read --audit`,
  'mixed-compose': 'run --compose redis.json --ports 80 --workload register,list-append',
  'bench-local': 'bench --read-mode stale',
  'bench-endpoints': `bench ${MARIADB} --isolation repeatable-read`,
  'bench-compose': `bench ${MARIADB_STACK}`,
  'stale-probe': `stale ${REDIS}`,
  'stale-probe-compose': `stale ${MARIADB_STACK}`,
  'stale-read-modes': 'stale --nodes 3 --read-modes stale,lease',
  'compare-simultaneous':
    'compare --read-mode stale --set raft.fsync=always --set raft.fsync=never',
  'compare-compose': `compare ${MARIADB_STACK} --set mariadb.isolation=serializable --set mariadb.isolation=read-committed`,
  'compare-compose-load': `compare ${MARIADB_STACK} --set mariadb.isolation=serializable --set mariadb.isolation=read-committed --operations read`,
  'sweep-sequential': 'sweep --set raft.fsync=always,never --sequential',
  'hunt-local': 'hunt --nodes 3 --nemesis kill --jobs 1',
  'hunt-compose': `hunt ${REDIS_STACK} --nemesis kill --jobs 1`,
  nightly: 'nightly',
};

function writeInputs(project: ScratchProject): void {
  for (const image of Object.keys(REPORTS)) {
    const services = { a: { image }, b: { image } };
    project.writeJson(`${image}.json`, { services, volumes: {} });
  }
  const entry = { target: 'raft', workload: 'set', kinds: ['lost-write'], faults: ['kill'] };
  project.writeJson('known.json', [
    { ...entry, check: 'linearizable', reason: 'a test', expires: '2999-01-31' },
  ]);
  const suite = { workloads: ['set'], nemeses: ['none'], simulated: false, hunt: false };
  project.writeJson('gong.config.json', { suites: { nightly: suite } });
}

async function recordPlans(line: string, runs: number): Promise<readonly RecordedPlan[]> {
  using project = new ScratchProject();
  writeInputs(project);
  const reported = line.includes('mariadb') ? REPORTS.mariadb : REPORTS.redis;
  const request = { file: project.write('plans.jsonl', ''), runs, reported };
  const child = spawn(process.execPath, [MAIN, ...line.split(' '), '--seed', '7'], {
    cwd: project.root,
    stdio: ['ignore', 'ignore', 'pipe'],
    env: {
      PATH: process.env['PATH'],
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
      TMPDIR: project.root,
      NODE_OPTIONS: `--import=${PRELOAD}`,
      GONG_RECORD_PLANS: JSON.stringify(request),
    },
  });
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);
  const lines = project
    .read('plans.jsonl')
    .replaceAll(project.root, 'DIR')
    .replaceAll(/gong-[0-9a-z]{14}-/g, 'gong-RUN-')
    .replaceAll(/gong-hunt-\w+/g, 'gong-hunt')
    // The seeds of a nightly run start with its date.
    .replaceAll(/"seed":"\d{8}-/g, '"seed":"DATE-')
    .split('\n')
    .slice(0, -1);
  expect(lines, stderr).toHaveLength(runs);
  return lines.toSorted().map((one) => JSON.parse(one));
}

function listLines(sections: PlanSections): readonly string[] {
  const flatten = (title: string, fields: object): string[] =>
    Object.entries(fields).flatMap(([name, value]) =>
      name === 'config' ? flatten(`${title}, config`, value) : `${title}: ${name} ${format(value)}`,
    );
  return Object.entries(sections).flatMap(([title, fields]) => flatten(title, fields).toSorted());
}

function format(value: unknown): string {
  return JSON.stringify(value, (_, one) =>
    one?.constructor === Object
      ? Object.fromEntries(Object.entries(one).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : one,
  );
}

function formatPlan({ atStart, atLoad }: RecordedPlan): string {
  const [before, after] = [listLines(atStart), listLines(atLoad)];
  const changes = [
    ...before.filter((one) => !after.includes(one)).map((one) => `- ${one}`),
    ...after.filter((one) => !before.includes(one)).map((one) => `+ ${one}`),
  ];
  return ['===== at the start', ...before, '===== when the servers run', ...changes, ''].join('\n');
}

test.each(Object.entries(COMMAND_LINES))('the plan %s is unchanged', async (name, line) => {
  const plans = await recordPlans(line, name.endsWith('simultaneous') ? 2 : 1);
  await expect(`gong ${line}\n${plans.map(formatPlan).join('')}`).toMatchFileSnapshot(
    path.join(GOLDEN_DIR, `${name}.golden`),
  );
});
