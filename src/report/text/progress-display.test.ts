import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { FakeTerminal } from '../../dev/testing/fake-terminal.ts';
import { ProgressDisplay } from './progress-display.ts';

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubEnv('GONG_LOG_WAITS', undefined);
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

function setUp(isLive: boolean) {
  const terminal = new FakeTerminal(60);
  const display = new ProgressDisplay(terminal, isLive, () => Date.now());
  const screenAfter = (ms: number): string => {
    vi.advanceTimersByTime(ms);
    return terminal.screenText;
  };
  return { terminal, display, screenAfter };
}

test.each([true, false])('a wait of under 2 s prints nothing (terminal: %s)', (isLive) => {
  const { terminal, display, screenAfter } = setUp(isLive);
  const wait = display.showWait('loading');
  screenAfter(1900);
  wait[Symbol.dispose]();
  screenAfter(60_000);
  expect([terminal.written, vi.getTimerCount()]).toEqual(['', 0]);
});

test('a terminal shows the latest wait with its duration and its current detail', () => {
  const { display, screenAfter } = setUp(true);
  let error = 'refused';
  display.showWait('running');
  const inner = display.showWait('settling', () => error);
  expect(screenAfter(2000)).toBe('  settling (2 s)\n    refused');
  error = 'reset';
  display.print('a note\n');
  expect(screenAfter(1000)).toBe('a note\n  settling (3 s)\n    reset');
  inner[Symbol.dispose]();
  expect(screenAfter(0)).toBe('a note\n  running (3 s)');
  display[Symbol.dispose]();
  expect([screenAfter(5000), vi.getTimerCount()]).toEqual(['a note', 0]);
});

test('a terminal shows a wait below the progress only while that stands still', () => {
  const { display, screenAfter } = setUp(true);
  display.showWaitsAtOnce();
  display.showWait('running');
  expect(screenAfter(0)).toBe('  running');
  display.showProgress(['1 of 9'], '');
  expect(screenAfter(1750)).toBe('1 of 9');
  expect(screenAfter(250)).toBe('1 of 9\n  running (2 s)');
  display.showProgress(['2 of 9'], '');
  expect(screenAfter(0)).toBe('2 of 9');
});

test('a wait does not erase output that reaches the terminal through a pipe', () => {
  const { terminal, display, screenAfter } = setUp(true);
  display.showWaitsAtOnce();
  display.showWait('writing');
  display.erase(true);
  screenAfter(500);
  terminal.write('the result\n');
  expect(screenAfter(2500)).toBe('the result\n  writing (3 s)');
});

test('a log names a wait after 2 s, and again after 30 s of silence', () => {
  const { terminal, display, screenAfter } = setUp(false);
  display.showWait('settling', () => 'refused');
  screenAfter(20_000);
  display.showProgress(['for a terminal'], 'progress\n');
  screenAfter(59_000);
  expect(terminal.written).toBe('settling (2 s): refused\nprogress\nsettling (50 s): refused\n');
});

test('with GONG_LOG_WAITS=0, a log names no wait', () => {
  vi.stubEnv('GONG_LOG_WAITS', '0');
  const { display, screenAfter } = setUp(false);
  display.showWait('settling');
  expect(screenAfter(60_000)).toBe('');
});

test("a store's error cannot add lines or escape sequences to a wait", () => {
  const { terminal, display, screenAfter } = setUp(false);
  display.showWait('settling', () => 'a\n::error::b\u001B[2J');
  expect(screenAfter(2000).split('\n')).toHaveLength(1);
  expect(terminal.written).not.toContain('\u001B');
});
