import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { describeProgress } from '../../experiments/run/text.ts';
import type { RunProgress } from '../../harness/progress.ts';
import { progressBar, RedrawableTerminalLines } from './live-block.ts';
import {
  makeRunView,
  progressLines,
  StageWaits,
  describeLiveViolation,
} from '../../experiments/run/view.ts';
import { FakeTerminal } from '../../dev/testing/fake-terminal.ts';
import { sendNote, sendStart } from '../../experiments/control.ts';
import { showEvents } from '../../dev/testing/events.ts';

const PROGRESS = {
  elapsedNs: 12e9,
  totalNs: 30e9,
  okPerSecond: 2431,
  p50Ns: 3.1e6,
  p99Ns: 12e6,
  counts: { ok: 29_172, fail: 12, info: 3 },
  activeFaults: [{ kind: 'partition', shape: 'leader-minority', victims: ['n1', 'n5'] }],
  leader: 'n2',
  term: 3,
} as unknown as RunProgress;

test('the live block is redrawn in place below messages and erased at the end', async () => {
  const terminal = new FakeTerminal(40);
  await showEvents(terminal, (control) => {
    const view = makeRunView(control);
    sendNote(control, 'the plan\n');
    sendStart(control, 'healing');
    using waits = new StageWaits(control);
    waits.enter('settle');
    expect(terminal.screenText).toBe('the plan\n  waiting for the cluster to settle');
    view.progress(PROGRESS);
    sendNote(control, 'interrupted: healing\n');
    expect(terminal.screenText.split('\n').slice(0, 2)).toEqual([
      'the plan',
      'interrupted: healing',
    ]);
    expect(terminal.screenText).toContain('2431 ok/s   p50 3.10 ms   p99 12.0 ms');
    waits.enter('judge');
    view.stage('judge');
    expect(terminal.screenText).toMatch(/^the plan\ninterrupted: healing\n {2}.*history$/);
  });
  expect(terminal.screenText).toBe('the plan\ninterrupted: healing');
  expect(terminal.cursor).toEqual({ row: 2, column: 0 });
});

test('a progress line has no latency without operations, and no time beyond its total', () => {
  expect(describeProgress({ ...PROGRESS, elapsedNs: 33e9, okPerSecond: 0, p50Ns: 0 })).toMatch(
    /^33 s\/33 s {2}0 ok\/s {2}ok 29172/,
  );
});

test('the cursor stays visible at the start of the line below the live block', async () => {
  const terminal = new FakeTerminal(60);
  await showEvents(terminal, (control) => {
    const view = makeRunView(control);
    view.progress(PROGRESS);
    expect(terminal.cursor).toEqual({ row: 4, column: 0 });
    terminal.write('^C\n');
    view.progress({ ...PROGRESS, elapsedNs: 13e9 });
    expect(terminal.written).not.toContain('\u001B[?25');
    expect(terminal.screenText).toContain('13 of 30 s');
  });
});

test('only the last drawn block is on the screen, for any width and content', () => {
  const line = fc
    .string({ unit: 'grapheme', maxLength: 120 })
    .map((text) => text.replaceAll('\n', ' '));
  const steps = fc.array(
    fc.record({ lines: fc.array(line, { maxLength: 5 }), hasMessage: fc.boolean() }),
    { minLength: 1, maxLength: 8 },
  );
  fc.assert(
    fc.property(fc.integer({ min: 2, max: 100 }), steps, (columns, list) => {
      const terminal = new FakeTerminal(columns);
      const block = new RedrawableTerminalLines(terminal);
      let messageCount = 0;
      for (const { lines, hasMessage } of list) {
        if (hasMessage) {
          block.eraseAndPrint('m\n');
          messageCount++;
        }
        block.draw(lines);
        expect(terminal.cursor).toEqual({ row: messageCount + lines.length, column: 0 });
      }
      block.erase();
      expect(terminal.screenText).toBe('m\n'.repeat(messageCount).trimEnd());
    }),
  );
});

test('erasing the live block removes all wrapped rows after the terminal is narrowed', () => {
  const terminal = new FakeTerminal(40);
  const block = new RedrawableTerminalLines(terminal);
  block.draw(['x'.repeat(30), 'y']);
  terminal.columns = 10;
  terminal.written = '';
  block.erase();
  expect(terminal.written).toBe('\u001B[4A\r\u001B[J');
});

test('the live block replaces escape sequences and wide characters', () => {
  const terminal = new FakeTerminal(40);
  new RedrawableTerminalLines(terminal).draw(['a\u001B[31mb\t\u4E2D\u0301']);
  expect(terminal.screenText).toBe('a?[31mb???');
});

test('the progress block shows time, rate, latency, counts, leader and fault within 80 columns', () => {
  const lines = progressLines(PROGRESS);
  expect(lines).toEqual([
    `  ${progressBar(0.4, 24)}  12 of 30 s`,
    '  2431 ok/s   p50 3.10 ms   p99 12.0 ms',
    '  ok 29172   fail 12   info 3',
    '  leader n2   term 3   fault partition:leader-minority on n1, n5',
  ]);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(80);
  const leaderless = progressLines({ ...PROGRESS, leader: undefined, term: 0 });
  expect(leaderless[3]).toBe('  fault partition:leader-minority on n1, n5');
  const silent = progressLines({ ...PROGRESS, okPerSecond: 0, p50Ns: 0, p99Ns: 0 });
  expect(silent[1]).toMatch(/^ {2}0 ok\/s {3}\D+$/);
});

test('a progress bar always has the requested width', () => {
  expect(progressBar(0, 4)).toBe('░░░░');
  expect(progressBar(0.5, 4)).toBe('██░░');
  expect(progressBar(3, 4)).toBe('████');
});

test('without a terminal, progress is printed as plain lines without escape sequences', async () => {
  let written = '';
  const terminal = {
    isTTY: false,
    write: (text: string) => (written += text),
  };
  await showEvents(terminal, (control) => {
    const view = makeRunView(control);
    sendNote(control, 'the plan\n');
    view.stage('up');
    view.progress(PROGRESS);
    view.stage('judge');
  });
  expect(written.split('\n')).toEqual([
    'the plan',
    '12 s/30 s  2431 ok/s  p50 3.10 ms  p99 12.0 ms  ok 29172  fail 12  info 3  leader n2  term 3  fault partition:leader-minority on n1, n5',
    expect.stringMatching(/history$/),
    '',
  ]);
});

test('no live block is drawn with --json or on a dumb terminal', async () => {
  const shows = async (flags?: { readonly json: boolean }): Promise<boolean> => {
    const terminal = new FakeTerminal(80);
    await showEvents(terminal, (control) => makeRunView(control).progress(PROGRESS), flags);
    return terminal.written.includes('\u001B');
  };
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('TERM', 'xterm');
  expect([await shows(), await shows({ json: true })]).toEqual([true, false]);
  vi.stubEnv('TERM', 'dumb');
  expect(await shows()).toBe(false);
});

test('an announced violation names what is known of it, and a possible excuse', () => {
  const alone = { workload: undefined, mayBeExcused: false };
  expect(describeLiveViolation({}, alone)).toBe('violation found');
  expect(
    describeLiveViolation({ key: 'k1', time: 2.1e9 }, { workload: 'lock', mayBeExcused: true }),
  ).toBe('violation found at 2.100 s (key k1 of workload lock), which an excuse may cover');
});
