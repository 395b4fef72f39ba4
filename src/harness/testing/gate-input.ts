import { evidence } from '../../../nemesis/index.ts';
import { PhaseTracker } from '../../analysis/statistics/phase.ts';
import type { Completion } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import { KeyContentionCounter } from '../contention.ts';
import { runSanityChecks, type SanityCheckInput } from '../gates/gates.ts';
import { OperationGates } from '../gates/operations.ts';
import type { RunPhases } from '../gates/phases.ts';

/** A run, described by the numbers of its operations. */
export interface CountedRun extends Partial<Omit<SanityCheckInput, 'ofClients'>> {
  readonly functions?: readonly string[];
  readonly okCount?: (f: string) => number;
  readonly unappliedCount?: (f: string) => number;
  /** Returns the error of one more operation, which failed. */
  readonly lastError?: (f: string) => string | undefined;
  /** The phase of all operations. By default, it is the steady phase. */
  readonly phase?: 'steady' | 'fault';
  readonly needsEveryResponse?: boolean;
  readonly okMin?: number | undefined;
  readonly phases?: RunPhases;
  /** Absent with one client. `readsOfOthers` is absent if values are not unique. */
  readonly contention?: { readonly overlaps: number; readonly readsOfOthers?: number } | undefined;
}

/** Passes the operations of a run to the counters, and checks all gates. */
export function checkCountedRun(run: CountedRun): ReturnType<typeof runSanityChecks> {
  const { functions = [], needsEveryResponse = false, okMin, contention } = run;
  const phases = new PhaseTracker();
  phases.classifyOperationPhase = () => run.phase ?? 'steady';
  const operations = new OperationGates(
    { workload: { functions, needsEveryResponse }, okMin },
    phases,
  );
  const sent = { process: 0, node: nodeId('n1'), intendedNs: 0, invokedNs: 0, completedNs: 1 };
  for (const f of functions) {
    const record = (completion: Completion): void =>
      operations.record({ ...sent, invocation: { f, value: null }, completion });
    const [ok, unapplied] = [run.okCount?.(f) ?? 0, run.unappliedCount?.(f) ?? 0];
    for (let i = 0; i < ok; i++) record({ type: 'ok', value: null, applied: i >= unapplied });
    const error = run.lastError?.(f);
    if (error !== undefined) record({ type: 'fail', error });
  }
  const isUnique = contention?.readsOfOthers !== undefined;
  const keys = new KeyContentionCounter({ effects: () => [] }, contention !== undefined, isUnique);
  keys.overlaps.record(contention?.overlaps !== 0);
  keys.hasReadOfOther = contention?.readsOfOthers !== 0;
  const input = { evidence, faults: [], ...run };
  const ofKeys = keys.gates({ advise: (change) => operations.advise(change) });
  return runSanityChecks({ ...input, ofClients: [...operations.gates(input), ...ofKeys] });
}
