import { expect, test } from 'vitest';
import { UserError } from './user-error.ts';
import { EXIT, worstExit } from './exit-codes.ts';
import { exitCodeOf, formatErrorForTerminal } from './failure-message.ts';

test('worstExit follows the documented precedence, with a violation first', () => {
  const order = [1, 6, 70, 130, 143, 75, 64, 5, 2, 3, 4, 0] as const;
  for (const [i, code] of order.entries()) {
    expect(worstExit(order.slice(i).toReversed())).toBe(code);
  }
  expect(worstExit([])).toBe(EXIT.pass);
});

test('a thrown error never maps to the violation exit code 1', () => {
  const parts = { code: 'GONG-E001', what: 'w', why: 'y', fix: 'f' };
  expect(exitCodeOf(new UserError({ kind: 'usage', ...parts }))).toBe(64);
  expect(exitCodeOf(new UserError({ kind: 'infrastructure', ...parts }))).toBe(75);
  for (const thrown of [new Error('x'), 'x', undefined]) expect(exitCodeOf(thrown)).toBe(70);
});

test('an error message shows the code, reason and fix but no stack trace', () => {
  const error = new UserError({
    kind: 'usage',
    code: 'GONG-E031',
    what: 'port 7101 is in use',
    why: 'pid 7',
    fix: 'pass --base-port',
    log: 'n2.log',
  });
  expect(formatErrorForTerminal(error)).toBe(
    'GONG-E031  port 7101 is in use\n  why   pid 7\n  fix   pass --base-port\n  log   n2.log\n',
  );
  expect(formatErrorForTerminal(new TypeError('boom'))).toContain('TypeError: boom');
  expect(formatErrorForTerminal(new TypeError('boom'))).not.toMatch(/^\s+at /m);
});

test('control characters quoted from a file are escaped in an error message', () => {
  const cause = new UserError({
    kind: 'usage',
    code: 'GONG-E102',
    what: 'a.jsonl:1: no JSON: "\uFEFF\u001b[2J\u0007"',
    why: 'one\ntwo',
    fix: 'three',
  });
  expect(formatErrorForTerminal(cause)).toBe(
    'GONG-E102  a.jsonl:1: no JSON: "\\ufeff\\u001b[2J\\u0007"\n  why   one\ntwo\n  fix   three\n',
  );
});
