import { describe, expect, test } from 'vitest';
import {
  ALL_ISOLATION_LEVELS,
  type HistoryEvent,
  includesIsolation,
  type IsolationLevel,
  type Json,
} from '../../../../checker/index.ts';
import { recordPlantedBugHistory } from '../../../dev/testing/record-planted.ts';
import { forbiddenAnomalies } from '../../../results/run-isolation.ts';
import { AnalysisBudget } from '../analysis-budget.ts';
import { judgeKeyGroups } from './key-groups.ts';

/**
 * `0 invoke read a; 0 ok read a 1`: the process, the type and the steps of each event. Each process has
 * its own node, and the keys from x on form a second group.
 */
function parseEvents(text: string): readonly HistoryEvent[] {
  return text.split('; ').map((line, index) => {
    const [process, end = '', ...words] = line.split(' ');
    const value = words
      .join(' ')
      .split(', ')
      .map((step): Json => {
        const [type = '', name = '', number] = step.split(' ');
        return [type, name, number === undefined ? null : Number(number)];
      });
    const type = (end === 'declined' ? 'ok' : end) as HistoryEvent['type'];
    const key = (words[1] ?? '') >= 'x' ? 'h' : 'g';
    const head = { index, time: index, process: Number(process), node: `n${process}` };
    const event = { ...head, type, f: 'txn', key, value };
    return end === 'declined' ? { ...event, applied: false } : event;
  });
}

/** A transaction that overlaps no other. */
const alone = (process: number, steps: string, end = 'ok'): string =>
  `${process} invoke ${steps.replaceAll(/(read \w) \d+/g, '$1')}; ${process} ${end} ${steps}`;

async function judge(
  events: readonly HistoryEvent[],
  isolation: IsolationLevel,
  by: 'balances' | 'key-groups',
  budget = new AnalysisBudget({ isMemoryShared: true }),
) {
  return judgeKeyGroups({ path: 'history', model: 'txn-kv', isolation, by }, [events], budget);
}

/** Expects the history to violate exactly the levels that include one of `weakest`. */
async function expectRefuted(
  by: 'balances' | 'key-groups',
  lines: readonly string[],
  weakest: readonly IsolationLevel[],
): Promise<void> {
  const events = parseEvents(lines.join('; '));
  for (const level of ALL_ISOLATION_LEVELS) {
    const { valid } = await judge(events, level, by);
    const isForbidden = weakest.some((one) => includesIsolation(level, one));
    expect({ level, valid }).toEqual({ level, valid: !isForbidden });
  }
}

describe('the workload txn', () => {
  const SETUP = alone(0, 'write a 1, write b 2');

  test.each<[string, readonly string[], readonly IsolationLevel[]]>([
    [
      'write skew between conditions',
      [
        '1 invoke if a 1, write b 3; 2 invoke if b 2, write a 4',
        '1 ok if a 1, write b 3; 2 ok if b 2, write a 4',
      ],
      ['repeatable-read'],
    ],
    [
      'two conditional writes on one version',
      [
        '1 invoke if a 1, write a 3; 2 invoke if a 1, delete a',
        '1 ok if a 1, write a 3; 2 ok if a 1, delete a',
      ],
      ['snapshot-isolation', 'repeatable-read'],
    ],
    ['a stale read', [alone(1, 'write a 3'), alone(2, 'read a 1')], ['strong-snapshot-isolation']],
    [
      'a read of a deleted value',
      [alone(1, 'delete a'), alone(2, 'read a 1')],
      ['strong-snapshot-isolation'],
    ],
    [
      'a stale read of a deletion',
      [alone(1, 'delete a'), alone(1, 'write a 3'), alone(2, 'read a')],
      ['strong-snapshot-isolation'],
    ],
    [
      'a read of an aborted write',
      [alone(1, 'write a 3', 'fail'), alone(2, 'read a 3')],
      ['read-committed'],
    ],
    [
      'a read of a write whose condition failed',
      [alone(1, 'if b 9, write a 3', 'declined'), alone(2, 'read a 3')],
      ['read-committed'],
    ],
    [
      'a failed comparison with the current value',
      [alone(1, 'if a 1, if c, write a 3', 'declined')],
      ['strong-snapshot-isolation'],
    ],
    [
      'a failed comparison with its own write',
      [alone(0, 'if a 1, write a 3', 'declined')],
      ['read-atomic'],
    ],
    [
      'a failed comparison with its own write, which followed one through another node',
      [alone(1, 'write a 3'), alone(1, 'if a 3, write a 4', 'declined')],
      ['strong-session-snapshot-isolation'],
    ],
    [
      'a failed comparison of a key that nobody wrote',
      [alone(1, 'if c, write c 3', 'declined')],
      ['read-committed'],
    ],
    ['one wrong comparison of two', [alone(0, 'if a 1, if b 1, write a 3', 'declined')], []],
    [
      'a failed comparison after a write of unknown outcome',
      [alone(1, 'write a 3', 'info'), alone(0, 'write a 4'), alone(0, 'if a 4', 'declined')],
      [],
    ],
    [
      'a failed comparison during which the value was replaced and restored',
      ['0 invoke if a 1', alone(1, 'delete a'), alone(1, 'write a 1'), '0 declined if a 1'],
      [],
    ],
    ['a read of a value that nobody wrote', [alone(1, 'read a 7')], ['read-uncommitted']],
    [
      'repeated values and deletions',
      [
        'write a 3',
        'write a 1',
        'read a 1',
        'delete a',
        'read a',
        'if a, write a 3',
        'read a 3',
      ].map((steps) => alone(1, steps)),
      [],
    ],
    [
      'a late write of unknown outcome',
      [alone(1, 'write a 3', 'info'), alone(2, 'write a 4'), alone(2, 'read a 3')],
      [],
    ],
  ])('with %s violates only the levels that forbid it', (_, lines, weakest) =>
    expectRefuted('key-groups', [SETUP, ...lines], weakest),
  );

  test.each([
    ['read-atomic', true],
    ['serializable', true],
    ['causal', false],
    ['strong-session-serializable', false],
  ] as const)(
    'whose session sees an effect before its cause in another group satisfies %s: %s',
    async (level, valid) => {
      const lines = [SETUP, alone(0, 'write x 1'), alone(1, 'read x 1'), alone(1, 'read a')];
      expect(await judge(parseEvents(lines.join('; ')), level, 'key-groups')).toMatchObject({
        valid,
      });
    },
  );

  test.each([
    ['txn-none', 'strong-snapshot-isolation', true],
    ['txn-session', 'serializable', true],
    ['txn-g-single', 'snapshot-isolation', false],
    ['txn-lost-update', 'read-committed', true],
    ['txn-lost-update', 'snapshot-isolation', false],
  ] as const)('on the store %s satisfies %s: %s', async (store, level, valid) => {
    const events = await recordPlantedBugHistory({ store, workload: 'txn' });
    const { transactions } = await judge(events, level, 'key-groups');
    expect(transactions).toMatchObject({ valid, strongest: [] });
  });

  test('cites the lines of the history', async () => {
    const events = parseEvents([SETUP, alone(1, 'read a 7')].join('; '));
    const shifted = events.map((event) => ({ ...event, index: 10 * event.index }));
    const { transactions } = await judge(shifted, 'serializable', 'key-groups');
    expect(forbiddenAnomalies(transactions)).toMatchObject([{ lines: [21] }]);
  });

  test('is undecided if the budget ends', async () => {
    const budget = new AnalysisBudget({ signal: AbortSignal.abort() });
    const { valid } = await judge(parseEvents(SETUP), 'serializable', 'key-groups', budget);
    expect(valid).toBe('unknown');
  });
});

describe('a bank', () => {
  const OPENING = alone(0, 'if a, if b, write a 5, write b 5');
  const TRANSFER = alone(1, 'if a 5, if b 5, write a 3, write b 7');
  const REFUND = 'if a 3, if b 7, write a 5, write b 5';

  test.each<[string, readonly string[], readonly IsolationLevel[]]>([
    ['no accounts', [alone(2, 'read a, read b')], ['strong-snapshot-isolation']],
    ['old balances', [TRANSFER, alone(2, 'read a 5, read b 5')], ['strong-snapshot-isolation']],
    [
      'the balances before its own transfer',
      [TRANSFER, alone(1, 'read a 5, read b 5')],
      ['read-atomic'],
    ],
    [
      'older balances than before',
      [TRANSFER, alone(2, 'read a 3, read b 7'), alone(2, 'read a 5, read b 5')],
      ['causal'],
    ],
    [
      'the balances before its own transfer, which a declined opening would have written too',
      [
        alone(3, 'if a, if b, write a 5, write b 5', 'declined'),
        TRANSFER,
        alone(1, 'read a 5, read b 5'),
      ],
      ['read-atomic'],
    ],
    [
      'balances that have recurred',
      [TRANSFER, alone(2, REFUND), alone(1, 'read a 5, read b 5')],
      [],
    ],
    [
      'balances that may have recurred',
      [TRANSFER, alone(2, REFUND, 'info'), alone(1, 'read a 5, read b 5')],
      [],
    ],
    [
      'the balances before a concurrent transfer',
      ['2 invoke read a, read b', TRANSFER, '2 ok read a 5, read b 5'],
      [],
    ],
  ])('whose client reads %s violates only the levels that forbid it', (_, lines, weakest) =>
    expectRefuted('balances', [OPENING, ...lines], weakest),
  );
});
