import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { readRunRecord } from '../../../report/index.ts';
import type { RunJson } from '../../../report/json.ts';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { createTempDirectory, gong, requireJsonResult } from '../gong.ts';
import { Inconclusive, requireExit } from '../inconclusive.ts';
import { commandOf } from '../message-programs.ts';
import { must, type Scenario } from '../scenario.ts';

const CASES_DIR = path.join(USER_HISTORIES_DIR, '..');
/**
 * The mock makes the first probed address its leader. Gong also probes the peer port of a node that
 * starts slowly, so only the probes of a client port may reach the mock.
 */
const SLOW_TAKEOVER_TARGET = `
import { target as mock } from ${JSON.stringify(`${CASES_DIR}/new-stores/slow-takeover.mjs`)};
const clientPorts = new Set();
export const target = {
  ...mock,
  launch(node) {
    clientPorts.add(node.clientPort);
    return mock.launch(node);
  },
  async probe(url, ns) {
    return clientPorts.has(Number(new URL(url).port)) ? mock.probe(url, ns) : undefined;
  },
};
`;
const TAKEOVER_FLAGS = '--duration 9s --rate 100/s --nemesis partition:leader';
const MAELSTROM_FLAGS = '--node-count 3 --concurrency 4n --rate 30 --time-limit 60';

async function performCommand<T>(
  args: readonly string[],
  flags: string,
  options: Parameters<typeof gong>[1],
): Promise<T> {
  const ended = await gong([...args, ...flags.split(' '), '--json'], options);
  requireJsonResult(ended);
  return JSON.parse(ended.stdout);
}

export const slowTakeover: Scenario = {
  name: 'slow-takeover',
  promise:
    'a partition outlasts the takeover of a new leader, most operations go to a leader that the ' +
    'store needs, and a hunt stops at a crash',
  needs: ['cases'],
  isQuiet: true,
  measures: 'rates',
  async run({ isShort, id, log, requireSuccesses }) {
    await using directory = await createTempDirectory();
    const options = { id, cwd: directory.path };
    const target = path.join(directory.path, 'slow-takeover.mjs');
    await writeFile(target, SLOW_TAKEOVER_TARGET);
    const run = (flags: string, env: NodeJS.ProcessEnv = {}) =>
      performCommand<RunJson>(['run', '--target', target], `${flags} --no-html`, {
        ...options,
        env,
      });
    const search = async (seed: number, exits: readonly number[]): Promise<boolean> => {
      const { exit, diagnoses, gateFailures } = await run(`${TAKEOVER_FLAGS} --seed ${seed}`);
      const text = `seed ${seed}: exit ${exit} ${diagnoses?.[0]?.title ?? gateFailures[0]?.sentence ?? ''}`;
      requireExit(exit, exits, text);
      log(text);
      return exit === 1;
    };
    if (isShort) await search(1, [1]);
    else await requireSuccesses([5, 6], (seed) => search(seed, [0, 1]));

    // A busy machine can depose the leader, and a slow takeover would then refuse every operation.
    const steady = await run('--duration 6s', { TAKEOVER_MS: '0' });
    if (steady.exit === 75) throw new Inconclusive(JSON.stringify(steady));
    const { statistics } = await readRunRecord(path.resolve(directory.path, steady.directory));
    const { ok = 0, fail = 0 } = statistics?.operations ?? {};
    must(
      fail < 0.1 * ok,
      `the followers refused ${fail} operations, and ${ok} succeeded: ${JSON.stringify(steady)}`,
    );
    log(`without faults, ${fail} operations were refused and ${ok} succeeded`);

    const { findings } = await performCommand<HuntResult>(
      ['hunt', '--target', `${CASES_DIR}/benchmarks/mock.mjs`],
      '--workload rw-register --rate 50/s --set crash=100 --nemesis none --budget 2m --no-shrink --jobs 1',
      { ...options, exit: 6 },
    );
    const { outcome, gateFailures } = await readRunRecord(
      path.resolve(directory.path, findings[0]?.directory ?? ''),
    );
    must(outcome?.endedEarly?.type === 'crash', 'the trial did not stop at the crash');
    must(gateFailures.length === 0, JSON.stringify(gateFailures));
    log(`the hunt stopped at the crash after ${((findings[0]?.foundNs ?? 0) / 1e9).toFixed(0)} s`);
  },
};

export const unknownLeader: Scenario = {
  name: 'unknown-leader',
  promise:
    'runs and hunts expose the stale reads of a deposed Maelstrom node that reports no status',
  needs: ['cases', 'python'],
  nightlyOnly: 'it measures how often random runs succeed',
  measures: 'rates',
  async run({ id, log, requireSuccesses }) {
    await using directory = await createTempDirectory();
    const failsWith = async (command: string, bug: string, flags: string): Promise<boolean> => {
      const program = commandOf(`${CASES_DIR}/maelstrom/raft.py`, ...bug.split(' '));
      const options = { id, cwd: directory.path };
      const { exit } = await performCommand<{ exit: number }>(
        [command, '--bin', program],
        flags,
        options,
      );
      log(`${command} ${bug} ${flags}: exit ${exit}`);
      return exit === 1;
    };
    const runFlags = `${MAELSTROM_FLAGS} --nemesis partition --stop-on-violation`;
    await requireSuccesses([5, 6], (seed) =>
      failsWith('run', 'local-read 2', `${runFlags} --seed ${seed}`),
    );
    for (const bug of ['idle-read 0.3', 'idle-read 0.3 status']) {
      await requireSuccesses([4, 5], (seed) =>
        failsWith('hunt', bug, `--budget 60s --no-shrink --seed ${seed}`),
      );
    }
  },
};
