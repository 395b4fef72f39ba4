import { expect, test } from 'vitest';
import { Values } from '../../history/values.ts';
import { LineScanner } from './json-line.ts';
import { UnknownFieldNames } from './unknown-field-names.ts';

const LINES = [
  '{"index":7,"time":123456789012,"type":"invoke","process":5,"f":"pop","value":null}',
  '{"index":8,"time":0,"type":"ok","process":10,"f":"push","key":"k1","value":1073741824}',
  '{"index":9,"time":999999999,"type":"ok","process":0,"f":"cas","value":[1,"a"],"applied":false}',
  '{ "f": "read", "other": {"a": [1]}, "value": "x", "type": "fail", "time": 1.5, "node": "n1" }\r',
  '{"time":1700000000123456789,"process":"p","key":3,"term":4,"type":"info","f":"w","value":-2},',
];
const INSERTED_TEXTS = ['', ...'019.-e" ,:}]x\\'.split(''), 'null', '123456', '\n'];

function* listVariants(line: string) {
  for (let at = 0; at <= line.length; at++) {
    for (const text of INSERTED_TEXTS) {
      yield line.slice(0, at) + text + line.slice(at);
      yield line.slice(0, at) + text + line.slice(at + 1);
    }
  }
}

/** Scans the lines, and returns the result for the last. `rest` follows its newline. */
function scanLast(lines: string[], isNativeFormat: boolean, values: Values, rest: string) {
  const names = new UnknownFieldNames();
  names.internName(Buffer.from('other'), 0, 5);
  const scanner = new LineScanner(values, names, isNativeFormat);
  let next = -1;
  for (const line of lines) {
    next = scanner.scan(Buffer.from(`${line}\n${rest}`), 0);
  }
  if (next < 0) return 'general parser';
  // The scanner does not reset these fields, because `seen` says whether they are valid.
  const { seen, nulls, node, nodeEnd, time, type, process, processName, ...others } = scanner;
  return JSON.stringify({
    ...others,
    next,
    seen,
    nulls,
    node: node && [node, nodeEnd],
    time: seen & ~nulls & 0x2 && time,
    type: seen & 0x4 && type,
    process: seen & 0x8 && [processName, processName === -1 && process],
  });
}

test.each([
  [true, '    '],
  [false, '    '],
  [true, ''],
])('a known layout does not change the result for any similar line (%s, %j)', (isNative, rest) => {
  const values = new Values();
  let accepted = 0;
  const differences: object[] = [];
  for (const line of LINES) {
    for (const variant of listVariants(line)) {
      const expected = scanLast([variant], isNative, values, rest);
      const actual = scanLast([...LINES.slice(0, 1), line, variant], isNative, values, rest);
      if (actual !== expected) differences.push({ variant, actual, expected });
      if (expected !== 'general parser') accepted++;
    }
  }
  expect(differences).toEqual([]);
  expect(accepted).toBeGreaterThan(1_000);
});
