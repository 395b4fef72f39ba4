import { describe, expect, test } from 'vitest';
import { pair, type HistoryEvent, type Json } from '../index.ts';

type EventRow = readonly [
  HistoryEvent['type'],
  number | 'nemesis',
  string,
  Json,
  Partial<HistoryEvent>?,
];

function events(...rows: readonly EventRow[]): readonly HistoryEvent[] {
  return rows.map(([type, process, f, value, more], index) => ({
    index,
    time: index * 1000,
    type,
    process,
    f,
    value,
    ...more,
  }));
}

test('pair orders operations by invocation, counts failures and marks pending ones as info', () => {
  const paired = pair(
    events(
      ['invoke', 0, 'write', 1, { node: 'n1' }],
      ['invoke', 1, 'read', null],
      ['info', 'nemesis', 'kill', { phase: 'start' }],
      ['ok', 1, 'read', 1, { servedBy: 'n2' }],
      ['invoke', 1, 'cas', [1, 2]],
      ['ok', 1, 'cas', [1, 2], { applied: false }],
      ['invoke', 1, 'write', 9],
      ['fail', 1, 'write', 9],
      ['invoke', 2, 'write', 3],
      ['info', 2, 'write', 3],
    ),
  );
  expect(paired).toMatchObject({ ok: true, history: { failed: 1, events: 10 } });
  const history = paired.ok ? paired.history : undefined;
  expect(history?.nemesis.map((event) => event.index)).toEqual([2]);
  expect(history?.operations).toMatchObject([
    { id: 0, outcome: 'info', return: Infinity, input: 1, node: 'n1' },
    { id: 1, outcome: 'ok', output: 1, invoke: 1, return: 3, servedBy: 'n2', applied: true },
    { id: 4, outcome: 'ok', applied: false, input: [1, 2] },
    { id: 8, outcome: 'info', return: Infinity, returnTime: Infinity },
  ]);
});

test('pairing no events gives a history without operations', () => {
  expect(pair([])).toEqual({
    ok: true,
    history: { operations: [], failed: 0, nemesis: [], events: 0 },
  });
});

describe('a malformed history is rejected with an error code and a line', () => {
  const write: EventRow = ['invoke', 0, 'write', 1];
  test.each<[string, number, readonly EventRow[]]>([
    ['completion-without-invoke', 1, [['ok', 0, 'write', 1]]],
    ['completion-without-invoke', 3, [write, ['fail', 0, 'write', 1], ['info', 0, 'write', 1]]],
    ['process-busy', 2, [write, ['invoke', 0, 'read', null]]],
    ['process-retired', 3, [write, ['info', 0, 'write', 1], ['invoke', 0, 'read', null]]],
    ['wrong-function', 2, [write, ['ok', 0, 'read', 1]]],
    ['wrong-key', 2, [write, ['ok', 0, 'write', 1, { key: 'k1' }]]],
    ['index-mismatch', 2, [write, ['ok', 0, 'write', 1, { index: 2 }]]],
    ['nemesis-type', 1, [['ok', 'nemesis', 'kill', null]]],
  ])('%s at line %i', (code, line, rows) => {
    expect(pair(events(...rows))).toMatchObject({ ok: false, error: { code, line } });
  });
});
