import { expect, test } from 'vitest';
import { readCheckLine } from './check-line-schema.ts';

const JUDGED = {
  schema: 1,
  file: 'history.jsonl',
  valid: true,
  model: 'register',
  operations: 2,
  completed: 2,
  crashed: 0,
  failed: 0,
  keys: { total: 1, valid: 1, invalid: 0, unknown: 0 },
  failures: [],
  stale: { total: 0, worst: null },
  unknown: [],
  elapsedNs: 12.5,
};

test('lines of files that were judged, and of one that could not be; new fields are no harm', () => {
  const unjudged = { schema: 1, file: 'gone', valid: null, error: 'gone cannot be read' };
  for (const line of [JUDGED, { ...JUDGED, valid: 'unknown', later: 1 }, unjudged]) {
    expect(readCheckLine(JSON.stringify(line))).toEqual(line);
  }
});

test.each<readonly [place: string, line: unknown]>([
  ['schema', { ...JUDGED, schema: 2 }],
  ['valid', { ...JUDGED, valid: 'yes' }],
  ['file', { ...JUDGED, file: undefined }],
  ['error', { ...JUDGED, valid: null }],
  ['operations', { ...JUDGED, operations: -1 }],
  ['keys', { ...JUDGED, keys: { total: 1 } }],
  ['unknown', { ...JUDGED, unknown: 0 }],
])('a line whose %s is not as promised is refused, and says so', (place, line) => {
  expect(() => readCheckLine(JSON.stringify(line))).toThrow(`"${place}"`);
});

test('what is no JSON is refused', () => {
  expect(() => readCheckLine('{"schema":1')).toThrow(SyntaxError);
});
