import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { SECOND } from '../lib/duration.ts';
import { FatalLineWatch } from './fatal-lines.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';
import { lookUpEffects } from '../../nemesis/index.ts';

function setUpWatch() {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-fatal-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const clock = new SimulatedClock();
  const logs = new Map(['n1', 'n2'].map((node) => [node, path.join(directory, node)]));
  const watch = new FatalLineWatch({ clock, logs, patterns: [/^PANIC: /g] });
  return { watch, clock, log: (text: string) => appendFileSync(path.join(directory, 'n1'), text) };
}

const fault = (kind: string, victim: string) =>
  ({
    outcome: 'injected',
    effects: lookUpEffects({ kind, shape: 'one' }),
    victims: [victim],
    startedNs: 0,
    healedNs: SECOND,
  }) as unknown as FaultRecord;

test('a fatal log line is reported once, even if it is colored, split across writes and follows a long line', () => {
  const { watch, log } = setUpWatch();
  log(`${'x'.repeat(100_000)}\n\u001B[31mPAN`);
  expect(watch.findUnexplainedLines([])).toEqual([]);
  log('IC: bad page\u001B[0m\r\nPANIC: again\n');
  expect(watch.findUnexplainedLines([])).toMatchObject([{ node: 'n1', text: 'PANIC: bad page' }]);
});

test('the fatal lines of failed starts are ignored, but not those of the start that serves', () => {
  const { watch, log } = setUpWatch();
  const failedStart = 'PANIC: no peer yet\n';
  log(failedStart);
  expect(watch.findUnexplainedLines([])).toHaveLength(1);
  log(`${failedStart}PANIC: bad page\n`);
  watch.ignoreLinesBefore('n1', 2 * failedStart.length);
  expect(watch.findUnexplainedLines([])).toMatchObject([{ text: 'PANIC: bad page' }]);
});

test('a fatal line that explains an exit is not reported a second time', () => {
  const { watch, log } = setUpWatch();
  log('PANIC: bad page\n');
  expect(watch.takeLogLineExplainingExit('n2')).toBeUndefined();
  expect(watch.takeLogLineExplainingExit('n1')).toBe('PANIC: bad page');
  expect(watch.findUnexplainedLines([])).toEqual([]);
});

test.each([
  'panic: tocommit(9) is out of range',
  "store: log.c:12: append: Assertion `term > 0' failed.",
  'AssertionError [ERR_ASSERTION]: term went back',
  "thread 'main' panicked at src/log.rs:4:5:",
])('the assertion message %j explains an exit but is not a finding by itself', (line) => {
  const { watch, log } = setUpWatch();
  log(`${line}\n${'goroutine 7 [select]:\n'.repeat(5_000)}`);
  expect(watch.findUnexplainedLines([])).toEqual([]);
  expect(watch.takeLogLineExplainingExit('n1')).toBe(line);
});

test('a disk fault explains a fatal log line only on its victim and only around the time of the fault', async () => {
  const { watch, log, clock } = setUpWatch();
  log('PANIC: no space left\n');
  expect(watch.findUnexplainedLines([fault('disk', 'n1')])).toEqual([]);
  expect(watch.findUnexplainedLines([fault('disk', 'n2'), fault('partition', 'n1')])).toHaveLength(
    1,
  );
  await clock.drive(clock.sleep(60 * SECOND));
  log('PANIC: later\n');
  expect(watch.findUnexplainedLines([fault('disk', 'n1')])).toMatchObject([
    { text: 'PANIC: later' },
  ]);
});

test('damage explains fatal lines until the node is intact again', async () => {
  const { watch, log, clock } = setUpWatch();
  const damage = (intactNs?: number) =>
    ({
      ...fault('damage', 'n1'),
      disks: [{ type: 'damage', node: 'n1', mayLinger: true, intactNs }],
    }) as unknown as FaultRecord;
  await clock.drive(clock.sleep(3 * SECOND));
  log('PANIC: null pointer\n');
  expect(watch.findUnexplainedLines([damage()])).toEqual([]);
  expect(watch.findUnexplainedLines([damage(2 * SECOND)])).toHaveLength(1);
});
