import { setTimeout as sleep } from 'node:timers/promises';
import { EVENTUAL_ANOMALY_NAMES } from '../../../analysis/eventual/anomalies.ts';
import { runConcurrently } from '../concurrency.ts';
import {
  createTempDirectory,
  gong,
  GONG_PROGRAM,
  type StartOptions,
  startProcess,
} from '../gong.ts';
import { commandOf, listSeeds } from '../message-programs.ts';
import { must, type Scenario } from '../scenario.ts';

const EFFICIENT = 'broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100';
const LOG = '--concurrency 2n --time-limit 20 --rate 1000';
const TXN = `txn-rw-register ${LOG} --consistency-models`;
const AVAILABLE = '--availability total --nemesis partition';
const formatLimits = (messages: number, median: string, max: string): string =>
  `--threshold messages<${messages} --threshold convergence(p50)<${median} --threshold convergence(max)<${max}`;

/** The workload and the flags of each part of Gossip Glomers. */
const PARTS: Readonly<Record<string, string>> = {
  '1': 'echo --node-count 1 --time-limit 10',
  '2': `unique-ids --time-limit 30 --rate 1000 --node-count 3 ${AVAILABLE}`,
  '3a': 'broadcast --node-count 1 --time-limit 20 --rate 10',
  '3b': 'broadcast --node-count 5 --time-limit 20 --rate 10',
  '3c': 'broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition',
  '3d': `${EFFICIENT} ${formatLimits(30, '400ms', '600ms')}`,
  '3d with partitions': `${EFFICIENT} --nemesis partition`,
  '3e': `${EFFICIENT} ${formatLimits(20, '1s', '2s')}`,
  '4': 'g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition',
  '5a': `kafka --node-count 1 ${LOG}`,
  '5b': `kafka --node-count 2 ${LOG}`,
  '5c': `kafka --node-count 2 ${LOG}`,
  '6a': `${TXN} read-uncommitted --node-count 1 --availability total`,
  '6b': `${TXN} read-uncommitted --node-count 2`,
  '6b with partitions': `${TXN} read-uncommitted --node-count 2 ${AVAILABLE}`,
  '6c': `${TXN} read-committed --node-count 2 ${AVAILABLE}`,
};

/** Returns the arguments of `gong test` for `glomers.py`. `line` starts with the workload. */
function listTestArgs(line: string, bug?: string): readonly string[] {
  const [workload = '', ...flags] = line.split(' ');
  const bin = commandOf('glomers.py', workload, ...(bug === undefined ? [] : [bug]));
  return ['test', '-w', workload, '--bin', bin, ...flags, '--no-html'];
}

async function testNode(line: string, bug: string | undefined, options: StartOptions) {
  return JSON.parse((await gong([...listTestArgs(line, bug), '--json'], options)).stdout);
}

/** No node can meet this threshold. The nodes send messages until the end of the run. */
const TOO_SLOW =
  'g-counter --node-count 3 --rate 50 --time-limit 4 --latency 200 --threshold convergence(max)<10ms';

export const glomers: Scenario = {
  name: 'glomers',
  promise:
    'correct nodes pass all parts of Gossip Glomers at 90 % of the requested rate, and a flooding or slow node exits 3',
  needs: ['python'],
  nightlyOnly: 'it checks rates and latencies',
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using directory = await createTempDirectory();
    const options = { id, cwd: directory.path, exit: 0 };
    const parts = Object.entries(PARTS).filter(([part]) => !isShort || part === '3d');
    // Most parts leave the machine idle, but two of 25 nodes would delay each other.
    const groups = Map.groupBy(parts, ([, line]) => line.startsWith(EFFICIENT));
    for (const [isLarge, group] of groups) {
      await runConcurrently(group, isLarge ? 1 : 3, async ([part, line]) => {
        const { statistics } = await testNode(line, undefined, options);
        const share = statistics.okPerSecond / Number(/--rate (\d+)/.exec(line)?.[1] ?? 5);
        const limits = statistics.thresholds.map(({ shown }: { shown: string }) => `, ${shown}`);
        log(`${part}: ${Math.round(100 * share)} % of the rate${limits.join('')}`);
        limit(`${part}: share of the rate`, share, { min: 0.9 });
      });
    }
    const flood = `${EFFICIENT} --threshold messages<30`;
    const { statistics } = await testNode(flood, 'flood', { ...options, exit: 3 });
    log(`a flooding node: ${statistics.thresholds[0].shown}`);
    const slow = await testNode(TOO_SLOW, undefined, { ...options, exit: 3 });
    log(`a slow node on a punctual router: ${slow.statistics.thresholds[0].shown}`);
  },
};

const SET_BUGS = [
  'lost-element',
  'missing-element',
  'repeated-element',
  'unsent-value',
  'failed-update',
];
const BUGS: Readonly<Record<string, readonly string[]>> = {
  broadcast: SET_BUGS,
  'g-set': SET_BUGS,
  'g-counter': ['missing-sum', 'excess-sum', 'failed-update'],
  'pn-counter': ['wrong-sum'],
  kafka: [
    'lost-message',
    'unseen-message',
    'duplicate-message',
    'offset-conflict',
    'poll-skip',
    'nonmonotonic-poll',
    'nonmonotonic-send',
    'unsent-value',
    'failed-update',
  ],
};
const SHORT_FORM_BUGS = [
  'broadcast missing-element',
  'g-counter missing-sum',
  'kafka unseen-message',
];

export const convergence: Scenario = {
  name: 'convergence',
  promise:
    'in broadcast, g-set, the counters and kafka, a correct node passes ten seeds with partitions, ' +
    'and each anomaly is caught five times of five',
  needs: ['python'],
  async run({ isShort, id, log }) {
    // The protocol of Maelstrom's logs has no transactions.
    const planted = [...Object.values(BUGS).flat(), 'uncommitted-read'];
    must(
      EVENTUAL_ANOMALY_NAMES.every((name) => planted.includes(name)),
      'an anomaly has no bug',
    );
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const faults = isShort
      ? '--time-limit 2'
      : '--time-limit 10 --nemesis partition --nemesis-interval 3';
    const correct = Object.keys(BUGS).flatMap((workload) =>
      listSeeds(isShort ? 1 : 10).map(() => workload),
    );
    await runConcurrently(correct, isShort ? 5 : 10, async (workload) => {
      const limit =
        workload === 'broadcast'
          ? ' --threshold messages<1000 --threshold convergence(max)<1m'
          : '';
      const line = `${workload} --node-count ${isShort ? 3 : 5} --concurrency 2n --rate 50 ${faults}${limit}`;
      const { seed, verdict } = await testNode(line, undefined, { id, cwd, exit: 0 });
      log(
        `${workload}, seed ${seed}: passed with ${verdict.eventual.updates.acknowledged} updates`,
      );
    });
    const bugs = Object.entries(BUGS)
      .flatMap(([workload, names]) => names.map((name) => [workload, name] as const))
      .filter((bug) => !isShort || SHORT_FORM_BUGS.includes(bug.join(' ')));
    await runConcurrently(bugs, isShort ? 3 : 4, async ([workload, bug]) => {
      // The name of a lost update depends on whether the other nodes have caught up.
      const wait = isShort && workload === 'broadcast' ? '10s' : '1s';
      const line = `${workload} --node-count 3 --rate 100 --time-limit 2 --convergence-wait ${wait}`;
      const seeds = listSeeds(isShort ? 1 : 5);
      for (const _ of seeds) {
        const seed = isShort ? ' --seed 1' : '';
        const { verdict } = await testNode(line + seed, bug, { id, cwd, exit: 1 });
        const names = verdict.eventual.anomalies.map(({ name }: { name: string }) => name);
        must(names.includes(bug), `${workload} with ${bug} has only ${names.join(', ')}`);
      }
      log(`${workload}: ${bug} was caught ${seeds.length} of ${seeds.length} times`);
    });
  },
};

export const lastFault: Scenario = {
  name: 'last-fault',
  promise:
    'a node that resends only with a later update fails for every seed, also at a low rate, and a correct node passes',
  needs: ['python'],
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const loads = isShort
      ? ['--node-count 3 --time-limit 5 --rate 10']
      : [
          '--time-limit 20 --rate 10',
          '--time-limit 5 --rate 1',
          '--time-limit 8 --fault-duration 8s',
        ];
    const cases = loads.flatMap((load) =>
      listSeeds(isShort ? 1 : 10).flatMap((seed) => {
        const line = `broadcast ${load} --nemesis partition --seed ${seed}`;
        return [
          { line, bug: undefined, exit: 0 },
          { line, bug: 'no-resend', exit: 1 },
        ];
      }),
    );
    await runConcurrently(cases, isShort ? 2 : 6, async ({ line, bug, exit }) => {
      await testNode(line, bug, { id, cwd: directory.path, exit });
      log(`${line}, ${bug ?? 'correct'}: exit ${exit}`);
    });
  },
};

export const lateRouter: Scenario = {
  name: 'late-router',
  promise:
    'if Gong delivers messages late, the summary warns, and a broken limit on a time exits 5',
  needs: ['python'],
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const options = { id, cwd: directory.path, exit: 5 };
    const { child, ended, stderrSoFar } = startProcess(
      [GONG_PROGRAM, ...listTestArgs(TOO_SLOW)],
      options,
    );
    const suspend = async (): Promise<void> => {
      while (child.exitCode === null && !/ ok [1-9]/.test(stderrSoFar())) await sleep(20);
      child.kill('SIGSTOP');
      await sleep(1000);
      child.kill('SIGCONT');
    };
    const [{ stdout }] = await Promise.all([ended, suspend()]);
    const [warning] = /^warning +Gong delivered .*/m.exec(stdout) ?? [];
    must(
      warning !== undefined && stdout.includes('punctual'),
      `the summary lacks the cause:\n${stdout}`,
    );
    log(warning);
  },
};
