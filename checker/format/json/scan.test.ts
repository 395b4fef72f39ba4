import { expect, test, vi } from 'vitest';
import { generateRegisterHistory } from '../../testing/generate.ts';
import { LINE_BYTES_MAX, writeJsonlLine } from './jsonl.ts';
import { HistoryScanner } from './scan.ts';

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Returns the number of lines that needed the general parser, which calls `JSON.parse`. */
function countSlowLines(lines: readonly string[]): number {
  using parse = vi.spyOn(JSON, 'parse');
  const scanner = new HistoryScanner();
  expect(scanner.push(bytes(lines.join('')))).toBeUndefined();
  expect(scanner.finish()).toMatchObject({ ok: true, history: { events: lines.length } });
  return lines.filter((line) => parse.mock.calls.some(([text]) => text.trim() === line.trim()))
    .length;
}

const INVOKE = '{"index":0,"time":1,"type":"invoke","process":0,"f":"read","value":null}\n';
const OK = '{"index":1,"time":2,"type":"ok","process":0,"f":"read","value":null}\n';

test('typical recorder output takes the fast path', () => {
  for (const model of ['register', 'cas-register', 'kv'] as const) {
    const options = { seed: 1, model, operations: 500, processes: 5, keys: 3, crashRate: 0.02 };
    const events = generateRegisterHistory({ ...options, hasAppends: true });
    expect(countSlowLines(events.map(writeJsonlLine))).toBe(0);
  }
});

test.each([
  ['spaces after colons and commas', OK.replaceAll(/[:,]/g, '$& ')],
  ['carriage returns', OK.replace('\n', '\r\n')],
  ['a set that was read', OK.replace('null', '[1,2,3, "a" ,null,true,[],[4,[5]]]')],
  ['objects', OK.replace('null', '{"a":-1.5, "b" : [{}],"c":{"d":1700000000000}}')],
  ['large and negative integers', OK.replace('null', '-123456789012345')],
  [
    'every field, in any order',
    OK.replace('{', '{"appliedIndex":4,"term":3,"error":"x","node":"n",'),
  ],
  [
    'unknown fields of any kind',
    OK.replace('{', '{"later":{"a":[-0.5,{}],"b":"\\n\\u00fc"},"f2":true,').replace(
      '}\n',
      ',"x":[]}\n',
    ),
  ],
  ['times with a fraction', OK.replace('2', '1700000000.1234567')],
  ['times since 1970', OK.replace('2', '1700000000123456789')],
  [
    'servedBy, applied and intended',
    OK.replace('{', '{"servedBy":"n2","applied":false,"intended":1,'),
  ],
])('lines with %s take the fast path', (_, line) => {
  expect(countSlowLines([INVOKE, line])).toBe(0);
});

test.each([
  ['escapes', OK.replace('null', '"\\n"')],
  ['characters beyond ASCII', OK.replace('null', '"ü"')],
  ['fractions', OK.replace('null', '0.5')],
  ['a repeated member name', OK.replace('null', '{"a":1,"a":2}')],
  ['a field whose name has an escape', OK.replace('{', '{"l\\u0061ter":1,')],
  ['an unknown field that is not ASCII', OK.replace('{', '{"later":"ü",')],
  ['a duplicate field', OK.replace('{', '{"f":"write",')],
  ['numbers of many digits', OK.replace('null', '9007199254740991')],
  ['deeply nested arrays', OK.replace('null', `${'['.repeat(20)}${']'.repeat(20)}`)],
])('the general parser reads lines with %s', (_, line) => {
  expect(countSlowLines([INVOKE, line])).toBe(1);
});

test.each([
  '01',
  '-01',
  '-',
  '-,',
  '[01]',
  '[-]',
  '[1,]',
  '[,1]',
  '[1 2]',
  '[1',
  '1.',
  '+1',
  'nul',
  'truex',
])('the scanner rejects the invalid JSON value %s', (value) => {
  const scanner = new HistoryScanner();
  const line = OK.replace('null', value);
  const message = expect.stringContaining('not valid JSON');
  expect(scanner.push(bytes(INVOKE + line))).toEqual({ type: 'line', line: 2, message });
});

test('the scanner accepts a line of 8 MiB and rejects a longer one, in any chunk size', () => {
  const longest = OK.replace('null', `"${'x'.repeat(LINE_BYTES_MAX + 1 - OK.length + 2)}"`);
  expect(longest.length).toBe(LINE_BYTES_MAX + 1);
  const error = { type: 'line', line: 2, message: expect.stringContaining('longer than 8388608') };
  for (const size of [1 << 20, 16 << 20]) {
    for (const [line, expected] of [
      [longest, undefined],
      [longest.replace('x', 'xx'), error],
      [longest.replace('x', 'xx').trimEnd(), error],
    ] as const) {
      const scanner = new HistoryScanner();
      const whole = bytes(INVOKE + line);
      let found;
      for (let at = 0; at < whole.length; at += size) {
        found ??= scanner.push(whole.subarray(at, at + size));
      }
      expect(found).toEqual(expected);
    }
  }
});

test('an endless sequence of blank lines is refused, and a long one is skipped', () => {
  const scan = (blanks: number) =>
    new HistoryScanner().push(bytes([INVOKE, OK, ''].join('\n'.repeat(blanks))));
  expect(scan(20_000)).toBeUndefined();
  expect(scan(40_000)).toMatchObject({ line: 32_770, message: expect.stringContaining('blank') });
});
