import type { InjectedFault } from '../contracts/evidence.ts';
import type { PidChangeEvidence } from '../contracts/fault-record.ts';

/** Returns the processes that the fault itself restarted. */
export function listRestartedProcesses(fault: InjectedFault): readonly PidChangeEvidence[] {
  const isRestarting = fault.effects.includes('may-restart-node');
  return (
    fault.processes
      .filter(({ pidBefore, pidAfter }) => pidBefore !== pidAfter)
      // Another fault may have restarted the node.
      .filter(({ pidBefore }) => fault.overlapped !== true || (isRestarting && pidBefore !== null))
  );
}
