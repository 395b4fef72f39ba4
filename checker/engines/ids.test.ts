import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { inferModel } from '../models/index.ts';
import { uniqueIds } from '../models/unique-ids.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };

/** Checks sequential id requests. An undefined entry stands for an unknown outcome. */
function checkIds(responses: readonly (Json | undefined)[]) {
  const events = responses.flatMap((response, process): readonly HistoryEvent[] => {
    const common = { process, f: 'generate', time: process * 1e6 };
    const invoke = { ...common, index: 2 * process, type: 'invoke', value: null } as const;
    const end = { ...common, index: 2 * process + 1 };
    return [
      invoke,
      response === undefined
        ? { ...end, type: 'info', value: null }
        : { ...end, type: 'ok', value: response },
    ];
  });
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return checkKey(paired.history.operations, uniqueIds, BUDGET);
}

test('generated ids of any type are valid as long as no two are equal', () => {
  expect(inferModel(['generate'])).toBe(uniqueIds);
  const verdict = checkIds([3, '3', undefined, 1, [3], undefined, { id: 3 }]);
  expect(verdict).toMatchObject({ valid: true, engine: 'ids', witness: { length: 5 } });
});

test('the explanation of a duplicate id names both operations of the first duplicate', () => {
  expect(checkIds(['a', 'b', undefined, 'b', 'a'])).toMatchObject({
    valid: false,
    stuck: { isExact: true, placed: 2, operation: { process: 3 } },
    sentence:
      'generate by process 1 at 0.001 s returned "b", and so did generate by process 3 at 0.003 s',
  });
});
