import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** The coverage counters that each feature of Raft must reach. */
const COUNTERS_BY_FEATURE = {
  membership: ['joint-committed', 'learner-caught-up', 'leader-removed-itself'],
  snapshots: ['snapshot-taken', 'snapshot-installed', 'segment-removed'],
  transfers: ['transfer-completed', 'transfer-aborted'],
  leases: ['lease-read-served', 'lease-lapsed-fell-back', 'follower-read-served'],
  sessions: ['session-opened', 'session-expired', 'session-retry-answered'],
} as const;

export const raftSimulator: Scenario = {
  name: 'raft-simulator',
  promise:
    'a thousand seeds with all features of Raft violate no invariant and reach every coverage ' +
    'counter; leases fail if clocks drift beyond their bound',
  nightlyOnly: 'the property tests of the Raft core run the same simulator',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    // A test replays the corpus.
    const where = ['--no-corpus', '--json', '--results-dir', results.path];
    const [count, simTime] = isShort ? [1, '10s'] : [1000, '120s'];
    const range = ['sim', '--seeds', `1..${count}`, '--sim-time', simTime];
    const run = await gong([...range, ...where], { id, exit: 0 });
    const found = JSON.parse(run.stdout);
    must(found.seeds === count, `${found.seeds} seeds came to their end`);
    must(found.failure === null && found.undecided === 0, 'a seed failed or was undecided');
    const coverage: Readonly<Record<string, number>> = found.coverage;
    must(Object.keys(coverage).length >= 40, 'coverage counters are missing');
    const zero: readonly string[] = found.neverMet;
    log(
      `${count} seeds, ${Math.round(found.simulatedNs / 1e9)} s simulated in ` +
        `${run.seconds.toFixed(0)} s, ${found.operations} operations; never met: ${zero.join(', ') || 'nothing'}`,
    );
    for (const [part, counters] of Object.entries(COUNTERS_BY_FEATURE)) {
      for (const name of counters) {
        const seen = coverage[name];
        must(seen !== undefined, `there is no counter ${name}`);
        must(isShort || seen > 0, `${part}: ${name} was never met`);
      }
      log(`${part}: ${counters.map((name) => `${name} ${coverage[name]}`).join(', ')}`);
    }
    must(isShort || zero.length === 0, `never met: ${zero.join(', ')}`);

    // The short form skips the first seeds, which pass.
    const beyond = await gong(
      [
        'sim',
        '--seeds',
        `${isShort ? 6 : 1}..1000`,
        '--drift-beyond-bound',
        '--no-shrink',
        ...where,
      ],
      { id, exit: 1 },
    );
    const { failure, seeds } = JSON.parse(beyond.stdout);
    const { invariant, sentence: explanation } = failure.violation;
    const isLease = ['lease-exclusive', 'read-reflects-acknowledged', 'linearizability'];
    must(isLease.includes(invariant), `what broke beyond the bound is ${invariant}`);
    log(`beyond the bound of drift, after ${seeds} seeds: ${invariant}: ${explanation}`);
  },
};
