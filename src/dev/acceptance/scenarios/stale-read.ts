import { type ProcessResult, gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const HALF_A_SECOND_NS = 500_000_000;

export const staleRead: Scenario = {
  name: 'stale-read',
  promise:
    'stale reads from a leader in a minority partition are found and explained, five times of five',
  nightlyOnly: 'results and stop-on-violation perform the same run',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    for (let round = 1; round <= (isShort ? 1 : 5); round++) {
      const args = 'run --nodes 5 --read-mode stale --nemesis partition:leader-minority --json';
      const ended = await gong(
        [...args.split(' '), '--duration', isShort ? '15s' : '30s', '--results-dir', results.path],
        { id },
      );
      for (const line of checkMinorityStaleRead(ended, isShort)) log(line);
    }
  },
};

/**
 * Checks that a node on the minority side served a read that missed a much older write of the
 * majority side.
 *
 * @param isShort - accepts any staleness, because the partition may heal soon after the election
 */
export function checkMinorityStaleRead(
  { code, stdout, stderr }: ProcessResult,
  isShort: boolean,
): readonly string[] {
  must(code === 1, `ended with ${code}\n${stderr}`);
  const { verdict } = JSON.parse(stdout);
  const { worst, total } = verdict.stale;
  must(worst !== null, 'no stale read was proved');
  const [fault] = worst.duringFaults;
  const server = worst.read.servedBy;
  must(fault?.shape === 'leader-minority', `not during the cut: ${JSON.stringify(worst)}`);
  must(fault.victims.includes(server), `${server} was not cut off`);
  must(
    !fault.victims.includes(worst.overwrittenBy.servedBy),
    'the missed write was not made on the majority side',
  );
  must(isShort || (worst.staleByNs ?? 0) >= HALF_A_SECOND_NS, `only ${worst.staleByNs} ns stale`);
  return [
    `${total} stale reads, the worst: ${worst.sentence}`,
    `  served by ${server}, cut off with ${fault.victims.join(' and ')}`,
  ];
}
