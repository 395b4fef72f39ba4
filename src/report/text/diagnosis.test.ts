import { expect, test } from 'vitest';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import { describeDiagnosisFaults } from './diagnosis.ts';

/** Each partition lasts one second, and they start at 0 s, 2 s, 4 s and 6 s. */
const FAULTS = ['n1', 'n1', 'n3', 'n1'].map(
  (node, i) =>
    ({
      outcome: 'injected',
      fault: i,
      kind: 'partition',
      shape: 'one',
      effects: ['cuts-links'],
      victims: [node],
      startedNs: 2e9 * i,
      healedNs: 2e9 * i + 1e9,
    }) as unknown as InjectedFault,
);

function describeFaults(node: string, seconds: number, active: number[] = []): string[] {
  const operations = [
    { node, line: 7, returnTime: seconds * 1e9 },
    { node: 'n2', line: 9, returnTime: 5.9e9 },
  ];
  const diagnosis = { operations, faults: active } as unknown as Diagnosis;
  return describeDiagnosisFaults(diagnosis, { faults: FAULTS }).map(({ text }) => text);
}

test('a diagnosis names the last fault of the node of an operation, and the time since its heal', () => {
  expect(describeFaults('n1', 3.2, [2])).toEqual([
    'partition:one on n1, 2.000 s to 3.000 s (fault 2), healed 200 ms before n1 completed the operation in line 7',
    'partition:one on n3, 4.000 s to 5.000 s (fault 3)',
  ]);
});

test('the last fault is neither one of another node, nor a later one, nor listed twice', () => {
  expect(describeFaults('n1', 5.5)).toEqual([expect.stringContaining('(fault 2), healed')]);
  expect(describeFaults('n2', 5.5)).toEqual([]);
  expect(describeFaults('n1', 2.5, [1])).toHaveLength(1);
});

test('a change of the members concerns every node from the start of its injection', () => {
  const change = { ...FAULTS[1], effects: ['changes-members'], victims: ['n5'], injectionNs: 1e9 };
  const diagnosis = { operations: [{ node: 'n3', line: 7, returnTime: 1.5e9 }], faults: [] };
  expect(describeDiagnosisFaults(diagnosis as never, { faults: [change as never] })).toMatchObject([
    { number: 2, text: expect.stringContaining('active when n3') },
  ]);
});
