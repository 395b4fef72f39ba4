import { lookUpShape } from '../../../nemesis/index.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { alignWithEndOfLoad } from '../../harness/faults/last-fault.ts';
import { DEFAULT_RUN_TIMEOUTS, type RunTimeouts } from '../../harness/run-options.ts';
import { parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { parseDurationFlag } from './flag-values.ts';
import { findMaelstromWorkload } from './maelstrom-flags.ts';
import type { SystemUnderTest } from '../system.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import type { Workload } from '../../contracts/workload.ts';

type GeneratedFault = Pick<PlannedFault, 'kind' | 'shape' | 'atNs' | 'durationNs'>;

/** In a workload with a convergence check, moves generated faults to the end of the load. */
export function alignForConvergence<Fault extends GeneratedFault>(
  faults: readonly Fault[],
  { workload, duration }: { readonly workload?: unknown; readonly duration?: unknown },
): readonly Fault[] {
  const loadNs = parseDuration(String(duration));
  if (!needsOf(findMaelstromWorkload(String(workload)) ?? {}).allowsLag || loadNs === undefined)
    return faults;
  return alignWithEndOfLoad(faults, loadNs, (fault) => lookUpShape(fault)?.isBeforeLoad !== true);
}

/**
 * Returns the time limits of a workload with an eventual model.
 *
 * @throws UserError (`usage`): GONG-E614 for another workload, GONG-E147 if the target cannot run it
 */
export function readConvergenceLimits(
  { convergenceWait }: RunFlags,
  { workload, target, readMode }: SystemUnderTest & { readonly workload: Workload },
  durationNs: number,
): Partial<RunTimeouts> {
  if (!needsOf(workload).allowsLag) {
    if (convergenceWait === undefined) return {};
    throw usageError({
      code: 'GONG-E614',
      what: `--convergence-wait cannot be used with the workload ${workload.name}`,
      why: 'the reads of this workload must not lag, so its final reads follow the last heal at once',
      fix: 'remove the option, or pass --workload g-set, g-counter or pn-counter',
    });
  }
  const refuse = (why: string, fix: string): Error => {
    const what = `${target.name} does not support --workload ${workload.name}`;
    return usageError({ code: 'GONG-E147', what, why, fix });
  };
  if (workload.functions.includes('poll') && target.hasCustomClients === true)
    throw refuse('only Maelstrom nodes have its requests', 'pass --bin');
  if (target.needsLeader?.('read', readMode) === true)
    throw refuse(
      'only its leader serves reads, so they cannot show that all nodes converge',
      'pass a --read-mode in which every node serves reads',
    );
  const convergenceWaitNs =
    convergenceWait === undefined
      ? DEFAULT_RUN_TIMEOUTS.convergenceWaitNs
      : parseDurationFlag('--convergence-wait', convergenceWait);
  // The final polls of a log return every message of the run again.
  const finalReadsNs = DEFAULT_RUN_TIMEOUTS.finalReadsNs + convergenceWaitNs + durationNs;
  return { convergenceWaitNs, finalReadsNs };
}
