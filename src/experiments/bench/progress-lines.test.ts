import { expect, onTestFinished, test, vi } from 'vitest';
import { MILLISECOND } from '../../lib/duration.ts';
import { createBenchControl } from '../compare/live.ts';
import type { ExperimentControl } from '../control.ts';
import { LoadOutcomeRecorder } from './load/ledger.ts';
import { runMeasuredInterval } from './load/load-timing.ts';
import { sumWorkerProgress } from './load/progress.ts';
import { showLoadProgress } from './progress-lines.ts';

/** Two workers each complete an operation every 100 ms, but only errors from the fifth second on. */
async function measure(measuredMs: number, wrap = (control: ExperimentControl) => control) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [drawn, logged]: [string[], string[]] = [[], []];
  const control = wrap({
    signal: new AbortController().signal,
    onEvent(event) {
      if (event.type !== 'progress') return;
      drawn.push(event.lines.at(-1) ?? '');
      if (event.logText !== '') logged.push(event.logText);
    },
  });
  {
    const load = { operation: { name: 'read' }, connections: 2, measuredMs, isWarmUp: false };
    using view = showLoadProgress(control, load);
    const report = sumWorkerProgress(2, (sample) => view.show(sample));
    const ledgers = [0, 1].map((worker) => {
      const timing = { leadInMs: 0, measuredMs, onProgress: report.bind(undefined, worker) };
      const ledger = new LoadOutcomeRecorder(timing);
      void runMeasuredInterval(timing, ledger);
      return ledger;
    });
    await vi.advanceTimersByTimeAsync(0);
    for (let atMs = 0; atMs < measuredMs; atMs += 100) {
      for (const [worker, ledger] of ledgers.entries())
        if (atMs < 5000) ledger.recordSuccess((1 + 99 * worker) * MILLISECOND);
        else ledger.recordError('refused', 0);
      await vi.advanceTimersByTimeAsync(100);
    }
  }
  return { drawn, logged };
}

test('a log gets the figures of all workers for every five seconds, and a terminal for each', async () => {
  const { drawn, logged } = await measure(12_000);
  expect(logged).toEqual([
    '  read, connections 2  5 of 12 s  20 ok/s  p50 1.00 ms  p99 100 ms\n',
    '  read, connections 2  10 of 12 s  0 ok/s  no successful operations  errors 100\n',
  ]);
  expect(drawn).toHaveLength(12);
  expect([drawn[0], drawn.at(-1)]).toEqual(['  1 of 12 s  20 ok/s  p50 1.00 ms  p99 100 ms', '']);
});

test('a measurement of five seconds adds nothing to a log', async () => {
  expect((await measure(5000)).logged).toEqual([]);
});

test('a comparison names the run in each line', async () => {
  const { drawn, logged } = await measure(6000, (one) => createBenchControl(one, { title: 'a' }));
  expect(drawn[0]).toMatch(/^ {2}a {2}1 of 6 s {2}20 ok\/s/);
  expect(logged).toEqual([
    expect.stringMatching(/^ {2}a {2}read, connections 2 {2}5 of 6 s .*\n$/),
  ]);
});
