import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { gong, createTempDirectory } from '../gong.ts';
import { traceSeedInWorker } from '../../../sim/search/testing/traced-on-thread.ts';
import { must, type Scenario } from '../scenario.ts';

const SIM_SECONDS = 20;

export const simulatorReplay: Scenario = {
  name: 'simulator-replay',
  promise:
    'a seed gives the same trace, byte for byte, in any process and with any number of threads',
  nightlyOnly: 'the determinism tests of the simulator make the same checks',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const seeds = isShort ? ['3'] : Array.from({ length: 20 }, (_, i) => String(i + 1));
    const trace = async (seed: string, name: string, level: string): Promise<Buffer> => {
      const file = path.join(results.path, name);
      const args = [
        '--seed',
        seed,
        '--sim-time',
        `${SIM_SECONDS}s`,
        '--trace',
        file,
        '--trace-level',
        level,
      ];
      await gong(['sim', ...args, '--results-dir', results.path], { id, exit: 0 });
      return readFile(file);
    };
    let bytes = 0;
    for (const seed of seeds) {
      const first = await trace(seed, 'first.trace', 'full');
      const second = await trace(seed, 'second.trace', 'full');
      must(first.length > 10_000, `the trace of seed ${seed} has ${first.length} bytes`);
      must(first.equals(second), `seed ${seed} gave two traces`);
      bytes += first.length;
      const constraints = { simTimeNs: SIM_SECONDS * 1e9 };
      const there = await Promise.all([1, 2].map(() => traceSeedInWorker(seed, constraints)));
      for (const trace of there) {
        must(
          first.equals(Buffer.from(trace)),
          `seed ${seed} gave a different trace on a worker thread`,
        );
      }
    }
    log(`${seeds.length} seeds traced twice, and on two threads at once: the same ${bytes} bytes`);
    const count = isShort ? 4 : 12;
    const many = async (threads: string): Promise<string> => {
      const args = ['--seeds', `1..${count}`, '--sim-time', '20s', '--threads', threads, '--json'];
      const run = await gong(['sim', ...args, '--results-dir', results.path], { id, exit: 0 });
      const { digest, coverage, events } = JSON.parse(run.stdout);
      must(/^[0-9a-f]{16,}$/.test(digest), `the digest is ${digest}`);
      return JSON.stringify({ digest, coverage, events });
    };
    const [one, two] = [await many('1'), await many('2')];
    must(one === two, `one thread: ${one}; two: ${two}`);
    log(`${count} seeds on one thread and on two: digest ${JSON.parse(one).digest}`);
  },
};
