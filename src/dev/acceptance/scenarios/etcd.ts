import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type ProcessResult, gong, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';
import { checkMinorityStaleRead } from '../minority-stale-read.ts';

/** The time limit for a whole command that finds a stale read. */
const DETECTION_SECONDS_MAX = 60;

export const etcd: Scenario = {
  name: 'etcd',
  promise:
    'etcd in containers is linearizable for ten seeds of partitions and kills, and its ' +
    'watchers miss no event; serializable reads are found stale within a minute, five times ' +
    'of five',
  // The load lasts only seconds, so a gate may fail on a busy machine.
  isQuiet: true,
  needs: ['docker'],
  isLengthy: true,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using results = await createTempDirectory();
    const run = async (exit: number, ...args: readonly string[]): Promise<ProcessResult> => {
      const common = ['--target', 'etcd', '--cluster', 'docker', '--results-dir', results.path];
      if (isShort) common.push('--nodes', '3', ...LOW_RATE_FLAGS);
      const ended = await gong(['run', ...common, ...args, '--json'], { id, exit });
      await assertNoProcessLeft(id);
      return ended;
    };

    const checkLinearizable = async (name: string, ...args: readonly string[]): Promise<void> => {
      const faults = ['--nemesis', 'partition,kill', '--duration', isShort ? '15s' : '60s'];
      // On a slow disk, ten clients fall so far behind that no operation counts as recovery.
      faults.push('--concurrency', '60');
      const { stdout } = await run(0, ...faults, ...args);
      const { verdict, faults: seen } = JSON.parse(stdout);
      log(
        `${name}: ${verdict.completed} operations, ${seen.length} faults, ` +
          `${verdict.keys.valid} keys linearizable`,
      );
    };
    for (let seed = 1; seed <= (isShort ? 1 : 10); seed++) {
      await checkLinearizable(`seed ${seed}`, '--seed', String(seed));
    }
    if (!isShort) await checkLinearizable('watchers', '--workload', 'watch');

    for (let round = 1; round <= (isShort ? 1 : 5); round++) {
      const cut = ['--nemesis', 'partition:leader-minority', '--duration', isShort ? '12s' : '30s'];
      const ended = await run(1, '--read-mode', 'serializable', ...cut);
      for (const line of checkMinorityStaleRead(ended, isShort)) log(line);
      limit('seconds to find a stale read', ended.seconds, { max: DETECTION_SECONDS_MAX });
      await checkRunLog(ended);
    }
  },
};

/** Checks that the text output names the stale read, the fault and the serving node. */
async function checkRunLog({ stdout }: ProcessResult): Promise<void> {
  const { verdict, directory } = JSON.parse(stdout);
  const { sentence: explanation, read } = verdict.stale.worst;
  const runLog = await readFile(path.join(directory, 'run.log'), 'utf8');
  const fault = /partition:leader-minority of [^;]*;.*?\b(n\d)\b/.exec(runLog);
  must(
    runLog.includes(explanation) && fault?.[1] === read.servedBy,
    `the log does not describe the stale read:\n${runLog}`,
  );
}
