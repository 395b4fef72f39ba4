import type { ReadModeResult } from '../../../experiments/stale/read-modes.ts';
import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { median } from '../../benchmarks/checker/measure.ts';

const MEASUREMENT_ROUND_COUNT = 5;

export const readModes: Scenario = {
  name: 'read-modes',
  promise:
    'one table compares all read modes: only the mode stale returns stale reads, and lease ' +
    'reads at the leader are faster',
  nightlyOnly: 'its runs pass their gates only if the nodes recover in time',
  measures: 'limits',
  async run(context) {
    const { isShort, id, log } = context;
    await using results = await createTempDirectory();
    const args = 'stale --read-modes all --nemesis partition:leader-minority --json';
    const size = isShort ? '--nodes 3 --duration 12s' : '--nodes 5 --duration 20s';
    const { stdout } = await gong(
      [...`${args} ${size}`.split(' '), '--results-dir', results.path],
      { id, exit: 0 },
    );
    const document = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
    for (const { readMode, reads, stale, staleMaxNs, readP50Ns } of document.readModes) {
      log(
        `${readMode}: ${stale} of ${reads} reads stale, by ${staleMaxNs} ns; p50 ${readP50Ns} ns`,
      );
      must(reads > 0, `no read was measured in the mode ${readMode}`);
      must(stale > 0 === (readMode === 'stale'), `${stale} stale reads in the mode ${readMode}`);
    }
    must(document.readModes.length === 3, 'not every mode was run');
    if (!isShort) await compareReadModesAtLeader(results.path, context);
  },
};

/** Alternates the two modes, so that background load affects both alike. */
async function compareReadModesAtLeader(
  results: string,
  { id, log, limit }: ScenarioContext,
): Promise<void> {
  const args =
    'stale --read-modes linearizable,lease --read-from leader --nodes 5 --nemesis none --duration 4s --json';
  const rounds: (readonly number[])[] = [];
  for (let round = 0; round < MEASUREMENT_ROUND_COUNT; round++) {
    const { stdout } = await gong([...args.split(' '), '--results-dir', results], { id, exit: 0 });
    const document = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
    rounds.push(document.readModes.map(({ readP50Ns }) => readP50Ns ?? NaN));
  }
  const [linearizable = NaN, lease = NaN] = [0, 1].map((mode) =>
    median(rounds.map((round) => round[mode] ?? NaN)),
  );
  log(
    `reads at the leader, medians of ${MEASUREMENT_ROUND_COUNT} rounds: linearizable ${linearizable} ns, lease ${lease} ns`,
  );
  limit('nanoseconds that a lease saves', linearizable - lease, { min: 1 });
}
