import { expect, test } from 'vitest';
import { findFatalLine } from './failure-name.ts';

const NODE_SOURCE = ['file:///store.mjs:19', "    if (isFatal) throw new Error('x');", '      ^'];

test.each([
  ['Error: index out of range', [...NODE_SOURCE, 'Error: index out of range', 'Node.js v26.1.0']],
  ['TypeError: no', [...NODE_SOURCE, 'TypeError: no', "  code: 'E'", '}', 'Node.js v26.1.0']],
  ['a thrown string', [...NODE_SOURCE, 'a thrown string', '(Use `node`)', 'Node.js v26.1.0']],
  ['panic: nil map', ['panic: nil map', 'goroutine 1 [running]:', '  /go/panic.go:12 +0x1d']],
  ['overflow', ["thread 'main' panicked at src/main.rs:2:5:", 'overflow', 'note: run with `X=1`']],
  ["a.c:3: main: Assertion `n' failed.", ["a.c:3: main: Assertion `n' failed.", 'Aborted']],
  ['FATAL: bad page', ['FATAL: bad page', 'shutting down']],
  ['KeyError: 3', ['Traceback (most recent call last):', '  File "a.py"', 'KeyError: 3']],
  ['the disk is corrupt', ['Error: a client left', 'the disk is corrupt']],
  [undefined, []],
])('findFatalLine extracts %s from a crash log', (expected, lines) => {
  expect(findFatalLine(lines)).toBe(expected);
});
