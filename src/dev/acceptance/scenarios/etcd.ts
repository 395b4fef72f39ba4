import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { isPresent } from '../../testing/needs.ts';
import { type Ended, gatesIn, gong, temporary } from '../gong.ts';
import { nothingLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';
import { staleReadsAtTheCut } from './stale-read.ts';

/** Within which a stale read must be found, from the command to its end. */
const FOUND_SECONDS_MAX = 60;

/** A system that others wrote, in containers, under the same faults. */
export const etcd: Scenario = {
  name: 'etcd',
  promise:
    'etcd in containers is linearizable through ten seeds of partitions and kills, and its watchers miss ' +
    'nothing; reads that it serves without asking the others are found stale within a minute, five of five',
  // A gate fails where the machine has no time for the few seconds of load.
  isQuiet: true,
  async run({ isShort, id, say }) {
    if (!(await isPresent('docker', say))) return;
    await using results = await temporary();
    const run = async (...args: readonly string[]): Promise<Ended> => {
      const common = ['--target', 'etcd', '--cluster', 'docker', '--results-dir', results.path];
      const ended = await gong(['run', ...common, ...args, '--json'], { id });
      await nothingLeft(id);
      return ended;
    };

    const keepsItsPromise = async (name: string, ...args: readonly string[]): Promise<void> => {
      const faults = ['--nemesis', 'partition,kill', '--duration', isShort ? '15s' : '60s'];
      const { code, stdout, stderr } = await run(...faults, ...args);
      must(code === 0, `${name} ended with ${code}\n${gatesIn(stdout)}\n${stderr}`);
      const { verdict, faults: seen } = JSON.parse(stdout);
      say(
        `${name}: ${verdict.completed} operations, ${seen.length} faults, ` +
          `${verdict.keys.valid} keys linearizable`,
      );
    };
    for (let seed = 1; seed <= (isShort ? 1 : 10); seed++) {
      await keepsItsPromise(`seed ${seed}`, '--seed', String(seed));
    }
    if (!isShort) await keepsItsPromise('watchers', '--workload', 'watch');

    for (let round = 1; round <= (isShort ? 1 : 5); round++) {
      const cut = ['--nemesis', 'partition:leader-minority', '--duration', isShort ? '12s' : '30s'];
      const ended = await run('--read-mode', 'serializable', ...cut);
      for (const line of staleReadsAtTheCut(ended, isShort)) say(line);
      // A timing decides nothing where others share the machine.
      must(isShort || ended.seconds < FOUND_SECONDS_MAX, `only after ${ended.seconds} s`);
      await mustTell(ended);
    }
  },
};

/** For people, too: the read, the fault, and the node that served it. */
async function mustTell({ stdout }: Ended): Promise<void> {
  const { verdict, directory } = JSON.parse(stdout);
  const { sentence, read } = verdict.stale.worst;
  const told = await readFile(path.join(directory, 'run.log'), 'utf8');
  const fault = /fault in force: partition:leader-minority of [^;]*; (\w+) served it/.exec(told);
  must(
    told.includes(sentence) && fault?.[1] === read.servedBy,
    `it tells of no such read:\n${told}`,
  );
}
