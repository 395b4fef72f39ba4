import type { ProcessResult } from './gong.ts';
import { requireExit } from './inconclusive.ts';
import { must } from './scenario.ts';

const HALF_A_SECOND_NS = 500_000_000;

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
  requireExit(code, 1, `ended with ${code}\n${stderr}`);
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
