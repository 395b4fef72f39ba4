import type { Workload } from '../../contracts/workload.ts';
import { FUNCTIONS_KNOWN } from '../../raft/client/calls.ts';
import { workloads } from '../../../workloads/index.ts';

/**
 * The workloads that the simulator supports: the reference store implements their operations, and
 * they are checked for linearizability.
 */
export const simulated: ReadonlyMap<string, Workload> = new Map(
  [...workloads].filter(
    ([, { functions, isolationBy }]) =>
      isolationBy !== 'dependencies' && functions.every((f) => FUNCTIONS_KNOWN.includes(f)),
  ),
);
