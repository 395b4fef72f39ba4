import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

export const simulator: Scenario = {
  name: 'simulator',
  promise: '500 seeds of simulated faults violate no invariant and reach every coverage counter',
  nightlyOnly: 'the tests of the simulator make the same checks',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const [seeds, simTime] = isShort ? ['1..12', '30s'] : ['1..500', '120s'];
    const run = await gong(
      ['sim', '--seeds', seeds, '--sim-time', simTime, '--nodes', '5', '--json'].concat([
        '--results-dir',
        results.path,
      ]),
      { id, exit: 0 },
    );
    const found = JSON.parse(run.stdout);
    must(found.seeds === (isShort ? 12 : 500), `${found.seeds} seeds came to their end`);
    must(found.failure === null && found.undecided === 0, 'a seed failed or was undecided');
    const counters = Object.entries<number>(found.coverage);
    must(counters.length >= 40, `${counters.length} counters of coverage`);
    const zero: readonly string[] = found.neverMet;
    if (!isShort) must(zero.length === 0, `never met: ${zero.join(', ')}`);
    const seconds = found.simulatedNs / 1e9;
    log(
      `${found.seeds} seeds, ${Math.round(seconds)} s simulated in ${run.seconds.toFixed(0)} s ` +
        `(${Math.round(found.simulatedNs / found.cpuNs)} per CPU second), ${found.operations} operations`,
    );
    log(`${counters.length - zero.length} of ${counters.length} coverage counters met`);
    const rare = counters.toSorted(([, a], [, b]) => a - b).slice(0, 5);
    log(`rarest: ${rare.map(([name, count]) => `${name} ${count}`).join(', ')}`);
  },
};
