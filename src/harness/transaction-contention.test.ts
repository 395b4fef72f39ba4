import { expect, test } from 'vitest';
import { listAppend } from '../../workloads/isolation.ts';
import type { Json } from '../../checker/index.ts';
import { nodeId } from '../contracts/names.ts';
import { hasFailed } from './gates/result.ts';
import { OverlapTally } from './overlap-tally.ts';
import { TransactionConflictDetector } from './transaction-contention.ts';

const OVERLAP = 'transactions-overlap';
const SEE = 'transactions-see-others';
const WRITE = ['append', 'x', 1];
const READ = ['r', 'x', [1]];

type Done = [process: number, invokedNs: number, value: Json, type?: 'fail' | 'info'];

test.each<[string, Done[], string[]]>([
  [
    'overlap and see each other',
    [
      [0, 0, [WRITE]],
      [1, 5, [READ]],
    ],
    [],
  ],
  [
    'follow each other',
    [
      [0, 0, [WRITE]],
      [1, 10, [READ]],
    ],
    [OVERLAP],
  ],
  [
    'see nothing',
    [
      [0, 0, [WRITE]],
      [1, 5, [['r', 'x', []]]],
    ],
    [SEE],
  ],
  [
    'use different keys',
    [
      [0, 0, [['append', 'y', 1]]],
      [1, 5, [READ]],
    ],
    [OVERLAP, SEE],
  ],
  [
    'only read',
    [
      [0, 0, [READ]],
      [1, 5, [READ]],
    ],
    [OVERLAP, SEE],
  ],
  [
    'overlap only with an aborted transaction',
    [
      [0, 0, [WRITE], 'fail'],
      [1, 5, [READ]],
    ],
    [OVERLAP, SEE],
  ],
  [
    'come from one client',
    [
      [0, 0, [WRITE, READ]],
      [0, 10, [READ]],
    ],
    [OVERLAP, SEE],
  ],
])('the contention gates give the expected result for transactions that %s', (_, done, failed) => {
  const transactions = new TransactionConflictDetector(listAppend);
  for (const [process, invokedNs, value, type] of done) {
    transactions.record({
      process,
      node: nodeId('n1'),
      intendedNs: invokedNs,
      invokedNs,
      completedNs: invokedNs + 10,
      invocation: { f: 'txn', value },
      completion: type === undefined ? { type: 'ok', value } : { type, error: '' },
    });
  }
  const failures = transactions.gates({ advise: String }).filter(hasFailed);
  expect(failures.map(({ gate }) => gate)).toEqual(failed);
});

test.each([
  ['n1', 'fail', true],
  ['n1', 'info', false],
  ['n2', 'fail', false],
] as const)(
  'in a load with pairs, a conflict counts only if a writable node aborts it: %s, %s',
  (node, type, counts) => {
    const overlaps = new OverlapTally(true);
    const transactions = new TransactionConflictDetector(listAppend, overlaps);
    const invocation = { f: 'txn', value: [WRITE] };
    const sent = { invocation, intendedNs: 0, invokedNs: 0, completedNs: 10 };
    const completion = { type: 'ok', value: [WRITE] } as const;
    transactions.record({ ...sent, process: 0, node: nodeId('n1'), completion });
    transactions.record({
      ...sent,
      process: 1,
      node: nodeId(node),
      completion: { type, error: '' },
    });
    expect(overlaps.isEnough).toBe(counts);
  },
);
