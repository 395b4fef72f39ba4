import { createTempDirectory } from '../../acceptance/gong.ts';
import { commandOf, listSeeds, runWithProgram } from '../../acceptance/message-programs.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

const THROUGHPUT_RATIO_MIN = 0.5;

export const driverSpeed: Scenario = {
  name: 'driver-speed',
  promise: "a Node driver reaches at least half of the built-in client's closed-loop throughput",
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const measure = async (program: readonly string[]): Promise<number> => {
      const { stdout } = await runWithProgram(program, '--nodes 3 --duration 5s', {
        id,
        cwd: directory.path,
        exit: 0,
      });
      return JSON.parse(stdout).statistics.okPerSecond;
    };
    const ratios: number[] = [];
    for (const pair of listSeeds(3)) {
      const builtIn = await measure([]);
      const driven = await measure(['--client', commandOf('driver.mjs')]);
      log(`pair ${pair}: ${builtIn.toFixed(0)}/s built in, ${driven.toFixed(0)}/s with the driver`);
      ratios.push(driven / builtIn);
    }
    const [, median = 0] = ratios.toSorted((a, b) => a - b);
    log(`the median ratio is ${(100 * median).toFixed(0)} %`);
    must(median >= THROUGHPUT_RATIO_MIN, 'the driver is too slow');
  },
};
