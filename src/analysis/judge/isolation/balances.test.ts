import { expect, test } from 'vitest';
import type {
  HistoryEvent,
  IsolationLevel,
  IsolationResult,
  Json,
} from '../../../../checker/index.ts';
import { recordPlantedBugHistory } from '../../../dev/testing/record-planted.ts';
import { BankIsolationChecker } from './balances.ts';

function checkBalances(events: readonly HistoryEvent[], level: IsolationLevel): IsolationResult {
  const check = new BankIsolationChecker();
  for (const event of events) check.addEvent(event);
  return check.finish({ isolation: level });
}

test.each([
  ['txn-none', 'serializable', true, []],
  ['txn-session', 'serializable', true, []],
  ['txn-g2-item', 'snapshot-isolation', true, []],
  ['txn-g-single', 'snapshot-isolation', false, ['wrong-total']],
  ['txn-g-single', 'repeatable-read', false, ['wrong-total']],
  ['txn-lost-update', 'read-committed', true, ['wrong-total', 'lost-update']],
  ['txn-dirty-update', 'read-committed', false, ['G1a', 'lost-update']],
  ['txn-dirty-update', 'read-uncommitted', true, ['G1a', 'lost-update']],
] as const)(
  'the bank workload on store %s satisfies %s: %s, with the anomalies %j',
  async (store, level, valid, names) => {
    const result = checkBalances(await recordPlantedBugHistory({ store, workload: 'bank' }), level);
    expect(result.anomalies.map(({ name }) => name)).toEqual(names);
    expect(result).toMatchObject({ valid, strongest: [] });
    expect(Object.values(result.levels)).not.toContain(true);
  },
);

test.each([
  ['info', 5, []],
  ['fail', 5, ['G1a']],
  ['ok', 6, ['unwritten-balance', 'wrong-total']],
] as const)(
  'if opening an account with 5 completes as %s, a read of %i yields the anomalies %j',
  (end, read, names) => {
    const opening = [
      ['if', 'a', null],
      ['write', 'a', 5],
    ];
    const steps: readonly [number, HistoryEvent['type'], Json][] = [
      [0, 'invoke', opening],
      [1, 'invoke', [['read', 'a', null]]],
      [1, 'ok', [['read', 'a', read]]],
      [0, end, opening],
    ];
    const events = steps.map(([process, type, value], index) => {
      return { index, time: index, process, type, f: 'txn', key: 'k0', value };
    });
    expect(checkBalances(events, 'serializable').anomalies.map(({ name }) => name)).toEqual(names);
  },
);

test.each([
  [
    'a store that acknowledges transfers and applies none',
    [
      [null, 5],
      [5, 4],
      [5, 3],
    ],
    false,
  ],
  [
    'a balance that recurs and is overwritten again',
    [
      [null, 5],
      [5, 4],
      [4, 5],
      [5, 3],
    ],
    true,
  ],
  [
    'an account that is opened twice',
    [
      [null, 5],
      [5, 4],
      [null, 5],
    ],
    false,
  ],
  [
    'a transfer that reads a never-written balance',
    [
      [null, 5],
      [6, 4],
    ],
    false,
  ],
] as const)('%s (%j) satisfies snapshot isolation: %s', (_, changes, valid) => {
  const events = changes.flatMap(([from, to], i) =>
    (['invoke', 'ok'] as const).map((type, j) => {
      const value = [
        ['if', 'a', from],
        ['write', 'a', to],
      ];
      return { index: 2 * i + j, time: 0, process: 0, type, f: 'txn', key: 'k0', value };
    }),
  );
  expect(checkBalances(events, 'snapshot-isolation').valid).toBe(valid);
});

test.each([
  ['ok', [{ name: 'lost-update', lines: [1, 3], isAllowed: false }]],
  ['info', []],
  ['fail', []],
] as const)(
  'opening an account a second time with outcome %s yields the anomalies %j',
  (end, anomalies) => {
    const value = [
      ['if', 'a', null],
      ['write', 'a', 5],
    ];
    const events = (['invoke', 'ok', 'invoke', end] as const).map((type, index) => {
      return { index, time: index, process: 0, type, f: 'txn', key: 'k0', value };
    });
    expect(checkBalances(events, 'serializable').anomalies).toMatchObject(anomalies);
  },
);
