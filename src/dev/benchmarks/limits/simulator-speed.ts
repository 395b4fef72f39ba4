import { startProcess } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

/** The minimum of simulated seconds per CPU second for five nodes. The goal is 300. */
const SIMULATION_SPEED_MIN = 150;
/** The minimum speedup from a second core. */
const TWO_CORE_SPEEDUP_MIN = 1.6;

export const simulatorSpeed: Scenario = {
  name: 'simulator-speed',
  promise:
    'five nodes with faults, invariants and checker simulate 150 seconds per CPU second, and ' +
    'two cores are 1.6 times as fast',
  async run({ isShort, id, log }) {
    // `npm run bench:sim` and `gong.mjs` use the same flag.
    const flags = ['--no-concurrent-recompilation'];
    const few = isShort ? ['--short', '--nodes', '5', '--seconds', '5'] : [];
    const args = [...flags, 'src/dev/benchmarks/sim/main.ts', '--json', ...few];
    const run = await startProcess(args, { id, exit: 0 }).ended;
    const { rows, threads } = JSON.parse(run.stdout);
    for (const row of rows) log(JSON.stringify(row));
    log(JSON.stringify(threads));
    const five = rows.find(({ nodes }: { nodes: number }) => nodes === 5);
    // The short form shares the machine, so it does not check times.
    if (isShort) return;
    must(
      five.simulatedPerCpu >= SIMULATION_SPEED_MIN,
      `${five.simulatedPerCpu} simulated seconds per CPU second`,
    );
    must(threads.gain >= TWO_CORE_SPEEDUP_MIN, `two threads bring ${threads.gain}`);
  },
};
