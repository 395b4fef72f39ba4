import type { InjectedFault } from '../../contracts/evidence.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { SECOND } from '../../lib/duration.ts';
import { FINAL_RECOVERY_NS } from '../faults/plan.ts';

/** Fewer writes may have needed no node on the other side. */
const BYPASSING_WRITES_MIN = 3;
/** On a busy machine, a slow response can span a shorter cut. */
const CONCLUSIVE_CUT_NS_MIN = SECOND;

/**
 * Returns a cut whose sides both kept acknowledging writes, unless another cut clearly blocked clients.
 * The data may then bypass the links, and the evidence of the other cuts may stem from held heartbeats,
 * slow responses or overlapping faults.
 *
 * @param cuts - the faults that should isolate their victims
 * @param faults - all faults of the run
 */
export function findBypassedCut(
  cuts: readonly InjectedFault[],
  faults: readonly FaultRecord[],
): InjectedFault | undefined {
  const bypassed = cuts.find(wasBypassed);
  if (bypassed === undefined) return undefined;
  const isExplained = cuts.some((cut) => hasBlockedClients(cut) && !overlapsOutage(cut, faults));
  return isExplained ? undefined : bypassed;
}

function wasBypassed({ victimOperations, otherWrites = 0, answersAlone }: InjectedFault): boolean {
  const { fail, info, delayed = 0, written = 0 } = victimOperations;
  const haveBothWritten = Math.min(written, otherWrites) >= BYPASSING_WRITES_MIN;
  return answersAlone !== true && haveBothWritten && fail + info + delayed === 0;
}

function hasBlockedClients({ victimOperations, startedNs, healedNs }: InjectedFault): boolean {
  const { fail, info, delayed = 0 } = victimOperations;
  return fail + info > 0 || (delayed > 0 && healedNs - startedNs >= CONCLUSIVE_CUT_NS_MIN);
}

/** A node also fails requests while it restarts, so an outage counts for a while after its heal. */
function overlapsOutage(cut: InjectedFault, faults: readonly FaultRecord[]): boolean {
  return faults.some(
    (one) =>
      one.outcome === 'injected' &&
      (one.effects.includes('may-restart-node') || one.effects.includes('may-pause-node')) &&
      one.startedNs < cut.healedNs &&
      cut.startedNs < one.healedNs + FINAL_RECOVERY_NS,
  );
}
