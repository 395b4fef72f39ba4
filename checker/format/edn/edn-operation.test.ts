import { expect, test } from 'vitest';
import { parseHistoryInFormat } from '../testing/read-as.ts';

test.each([
  [
    'as concatenated vectors',
    '[1 :invoke :write 5]\n[1 :ok :write 5]\n[2 :invoke :read nil]\n[2 :ok :read 5]',
  ],
  [
    'as vectors in a vector',
    '[[1 :invoke :write 5] [1 :ok :write 5], [2 :invoke :read nil] [2 :ok :read 5]]',
  ],
  [
    'as lists in a list',
    '; old\n(\n(1 :invoke :write 5)\n(1 :ok :write 5)\n(2 :invoke :read)\n(2 :ok :read 5))',
  ],
  [
    'as vectors with a trailing index or error',
    '[1 :invoke :write 5 0] [1 :ok :write 5 1] [2 :invoke :read nil 2] [2 :ok :read 5 3 :late]',
  ],
  [
    'as maps with string keys',
    '{"process" 1 "type" "invoke" "f" "write" "value" 5} {"process" 1 "type" "ok" "f" "write" "value" 5}' +
      '{"process" 2 "type" "invoke" "f" "read"} {"process" 2 "type" "ok" "f" "read" "value" 5}',
  ],
])('the EDN reader accepts operations written %s', (_, text) => {
  for (const places of [[], Array.from(text, (__, i) => i)]) {
    const { events, error } = parseHistoryInFormat('edn', text, {}, places);
    expect(error).toBeUndefined();
    expect(events.map(({ process, type, f, value }) => [process, type, f, value])).toEqual([
      [1, 'invoke', 'write', 5],
      [1, 'ok', 'write', 5],
      [2, 'invoke', 'read', null],
      [2, 'ok', 'read', 5],
    ]);
  }
});

test('operation vectors may have named processes and the nemesis', () => {
  const text = '["a" :invoke :write 5]\n[:nemesis :info :start [:n1]]\n["a" :info :write 5]';
  const { events } = parseHistoryInFormat('edn', text);
  expect(events.map(({ process }) => process)).toEqual([0, 'nemesis', 0]);
});

test.each([
  ['[1 :invoke :write 5] [1 :done :write 5]', 22, 'is not an operation'],
  ['[1 2 3]', 1, 'is not an operation'],
  ['[1 :invoke', 1, 'the input ends before the end of this entry'],
  ['[', 2, 'the input ends before the closing "]"'],
])('the malformed operation vector %s is rejected with its column', (text, column, message) => {
  const { error } = parseHistoryInFormat('edn', text);
  expect(error).toMatchObject({ line: 1, column });
  expect(error?.message).toContain(message);
});
