import { expect, test } from 'vitest';
import { parseCheckJsonLine } from './check-line-schema.ts';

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

test('the schema of gong check --json accepts checked files, unreadable files and new fields', () => {
  const unjudged = { schema: 1, file: 'gone', valid: null, error: 'gone cannot be read' };
  for (const line of [JUDGED, { ...JUDGED, valid: 'unknown', later: 1 }, unjudged]) {
    expect(parseCheckJsonLine(JSON.stringify(line))).toEqual(line);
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
])(
  'the schema of gong check --json rejects a line with an invalid %s, and names the field',
  (field, line) => {
    expect(() => parseCheckJsonLine(JSON.stringify(line))).toThrow(`"${field}"`);
  },
);

test('the schema of gong check --json rejects invalid JSON', () => {
  expect(() => parseCheckJsonLine('{"schema":1')).toThrow(SyntaxError);
});
