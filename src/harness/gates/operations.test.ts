import { expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { evidence } from '../../../nemesis/index.ts';
import { bank } from '../../../workloads/bank.ts';
import { PhaseTracker } from '../../analysis/statistics/phase.ts';
import { nodeId } from '../../contracts/names.ts';
import { OperationGates } from './operations.ts';
import { hasFailed } from './result.ts';

test.each([
  [['applied-txn'], 20, 0],
  [[], 20, 1],
  [[], 19, 0],
])(
  'reads and openings fail the gates %j beside %i declined and %i applied transfers',
  (failed, declined, applied) => {
    const gates = new OperationGates({ workload: bank }, new PhaseTracker());
    const record = (count: number, step: Json, isApplied = true): void => {
      const sent = { process: 0, node: nodeId('n1'), intendedNs: 0, invokedNs: 0, completedNs: 1 };
      const completion = { type: 'ok', value: [step], applied: isApplied } as const;
      for (let i = 0; i < count; i++)
        gates.record({ ...sent, invocation: { f: 'txn', value: [step] }, completion });
    };
    record(10, ['read', 'a', null]);
    record(1, ['if', 'a', null]);
    record(declined, ['if', 'a', 5], false);
    record(applied, ['if', 'a', 5]);
    const failures = gates.gates({ faults: [], evidence }).filter(hasFailed);
    expect(failures.map(({ gate }) => gate)).toEqual(failed);
  },
);
