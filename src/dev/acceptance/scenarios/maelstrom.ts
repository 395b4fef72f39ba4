import { readFileSync } from 'node:fs';
import path from 'node:path';
import { maelstromWorkloads } from '../../../../workloads/index.ts';
import { isDependencyPresent } from '../../testing/needs.ts';
import { runConcurrently } from '../concurrency.ts';
import { createTempDirectory, gong } from '../gong.ts';
import { commandOf, EXAMPLES_DIR, listSeeds, runWithProgram } from '../message-programs.ts';
import { must, type Scenario } from '../scenario.ts';

const VERDICT_SECONDS_MAX = 13;
const MESSAGES_PER_SECOND_MIN = 20_000;

export const maelstrom: Scenario = {
  name: 'maelstrom',
  promise: 'in each Maelstrom workload a correct node passes and a buggy one is caught',
  async run({ isShort, id, log }) {
    if (!(await isDependencyPresent('python', log))) return;
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const load = isShort
      ? '--time-limit 4'
      : '--time-limit 5 --nemesis partition --nemesis-interval 2';
    for (const workload of maelstromWorkloads.keys()) {
      // The two runs below and the tests of the operations cover the other workloads.
      if (isShort && workload !== 'txn-list-append') continue;
      const cases = [
        ...listSeeds(isShort ? 1 : 10).map((seed) => ({ seed, args: [], exit: 0 })),
        ...listSeeds(isShort ? 1 : 5).map((seed) => ({ seed, args: ['buggy'], exit: 1 })),
      ];
      await runConcurrently(cases, isShort ? 1 : 4, async ({ seed, args, exit }) => {
        const flags = `-w ${workload} --node-count 3 --concurrency 4n --rate 200 --seed ${seed} ${load}`;
        await runWithProgram(['--bin', commandOf('node.py', ...args)], flags, { id, cwd, exit });
      });
      const passed = cases.filter(({ exit }) => exit === 0).length;
      log(
        `${workload}: the correct node passed ${passed} runs, and the buggy one failed ${cases.length - passed}`,
      );
    }
    const twoNodes =
      '-w unique-ids --node-count 2 --time-limit 5 --rate 100 --availability total --nemesis partition --nemesis-interval 2';
    await runWithProgram(['--bin', commandOf('node.py')], twoNodes, { id, cwd, exit: 0 });
    log('two nodes stay available during a partition');
    const example = ['--bin', commandOf(path.join(EXAMPLES_DIR, 'primary_node.py'))];
    const flags = '--rate 100 --nemesis partition --nemesis-interval 2 --stop-on-violation';
    await runWithProgram(example, flags, { id, cwd, exit: 1 });
    const diagram = readFileSync(path.join(cwd, 'results/latest/failure/messages.svg'), 'utf8');
    must(/>c\d+: read key=\d+</.test(diagram), `the diagram shows no read:\n${diagram}`);
    log('the example node has a stale read, and the diagram shows its messages');
  },
};

export const maelstromRaft: Scenario = {
  name: 'maelstrom-raft',
  promise: 'gong hunt --bin catches a Raft node that forgets its log, and passes one that keeps it',
  nightlyOnly: 'it needs a long search',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const hunt = async (args: readonly string[], flags: string, exit: number) => {
      const all = [
        'hunt',
        '--bin',
        commandOf('raft.mjs', ...args),
        '--json',
        '--no-shrink',
        ...flags.split(' '),
      ];
      return JSON.parse((await gong(all, { id, cwd: directory.path, exit })).stdout);
    };
    const [finding] = (await hunt(['forgetful'], '--nemesis kill', 1)).findings;
    log(`found after ${(finding.foundNs / 1e9).toFixed(0)} s: ${finding.sentence}`);
    const { trials, faults } = await hunt(
      [],
      '--budget 1m --nemesis kill,partition,pause,slow,loss,duplicate,reorder',
      0,
    );
    log(`with its log: ${JSON.stringify(trials)} under ${JSON.stringify(faults)}`);
  },
};

export const maelstromSpeed: Scenario = {
  name: 'maelstrom-speed',
  promise:
    'a 10 s test of three Python nodes takes at most 13 s, and Gong routes 20,000 messages per second',
  nightlyOnly: 'it measures time',
  async run({ id, log }) {
    if (!(await isDependencyPresent('python', log))) return;
    await using directory = await createTempDirectory();
    const options = { id, cwd: directory.path, exit: 0 };
    const flags = '--node-count 3 --time-limit 10 --rate 100 --nemesis partition';
    const { seconds } = await gong(
      ['run', '--bin', commandOf('node.py'), ...flags.split(' ')],
      options,
    );
    log(`the test of 10 s ended after ${seconds.toFixed(1)} s, including its reports`);
    must(seconds <= VERDICT_SECONDS_MAX, 'the test is too slow');
    const flood = await runWithProgram(
      ['--bin', commandOf('flood.mjs')],
      '-w echo --time-limit 5 --rate 100',
      options,
    );
    // The nodes also send messages before and after the workload, so the whole command is timed.
    const rate = JSON.parse(flood.stdout).statistics.messages.routed.betweenNodes / flood.seconds;
    log(`${rate.toFixed(0)} messages per second were routed and logged`);
    must(rate >= MESSAGES_PER_SECOND_MIN, 'the routing is too slow');
  },
};
