import { expect, test } from 'vitest';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { assessHistory, parseHistory } from './testing/assess-history.ts';

const CREATE = '1 create {"name":"a","value":1} {"revision":2}';
const EMPTY = 'list null {"revision":1,"objects":[]}';
const listAt = (mod: number, value = 1): string =>
  `list null {"revision":${mod},"objects":[{"name":"a","mod":${mod},"value":${value}}]}`;
const DELETE = '2 delete {"name":"a","mod":2} {"revision":3}';

test.each<[string, AnomalyKind, string, string]>([
  ['a list that catches up', 'stale-read', `${CREATE}; 2 ${EMPTY}; 41 ${listAt(2)}`, 'excused'],
  ['final lists that miss a write', 'stale-read', `${CREATE}; 41 ${EMPTY}`, 'rejected'],
  ['a write that nobody has seen', 'lost-write', `${CREATE}; 41 ${EMPTY}`, 'excused'],
  ['a stale list', 'lost-write', `${CREATE}; 2 ${EMPTY}; 41 ${listAt(2)}`, 'rejected'],
  ['a repeated create', 'duplicate', `${CREATE}; ${DELETE}; 41 ${listAt(4)}`, 'excused'],
  ['a repeated create', 'stale-read', `${CREATE}; ${DELETE}; 41 ${listAt(4)}`, 'rejected'],
  ['an unwritten value', 'other', `${CREATE}; 41 ${listAt(2, 7)}`, 'rejected'],
])('in a namespace, %s with an excuse for %s', async (_, kind, history, expected) => {
  const weaknesses = [{ allows: [kind] }];
  const { result } = await assessHistory({ model: 'kubernetes' }, parseHistory(history), {
    weaknesses,
    log: [],
  });
  expect(result).toBe(expected);
});
