import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { makeSimProgressPrinter } from './sim.ts';
import { FakeTerminal } from '../../dev/testing/fake-terminal.ts';

const PROGRESS = { done: 25, simulatedNs: 1500 * SECOND, wallNs: 10 * SECOND };

test('a search shows a progress bar on a terminal, with or without a known seed count', () => {
  for (const [seeds, text] of [
    [100, '25 of 100 seeds'],
    [undefined, '25 seeds'],
  ] as const) {
    const terminal = new FakeTerminal(80);
    const view = makeSimProgressPrinter(terminal);
    view.showProgress(PROGRESS, { share: 0.25, seeds });
    expect(terminal.screenText).toBe(
      `  ${progressBar(0.25, 24)}  ${text} in 10.0 s, 1500 s simulated`,
    );
    view.close();
    expect(terminal.screenText).toBe('');
  }
});

test('a status line has a progress bar only if its completed fraction is known', () => {
  const terminal = new FakeTerminal(80);
  makeSimProgressPrinter(terminal).showStatus('30 s simulated', 0.5);
  expect(terminal.screenText).toBe(`  ${progressBar(0.5, 24)}  30 s simulated`);
  const other = new FakeTerminal(80);
  makeSimProgressPrinter(other).showStatus('shrinking');
  expect(other.screenText).toBe('  shrinking');
});

test('with --json the view prints no progress bar', () => {
  const terminal = new FakeTerminal(80);
  const view = makeSimProgressPrinter(terminal, { json: true });
  view.printNotice('note\n');
  view.showProgress(PROGRESS, { share: 0.25 });
  view.close();
  expect(terminal.written).toBe('note\n');
});
