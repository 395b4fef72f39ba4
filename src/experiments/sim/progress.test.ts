import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { progressBar } from '../../report/text/live-block.ts';
import { FakeTerminal } from '../../dev/testing/fake-terminal.ts';
import { formatSearchProgress, makeStatusSender } from './progress.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import { showEvents } from '../../dev/testing/events.ts';

const PROGRESS = { done: 25, simulatedNs: 1500 * SECOND, wallNs: 10 * SECOND };

test('a search shows a progress bar on a terminal, with or without a known seed count', async () => {
  for (const [seeds, text] of [
    [100, '25 of 100 seeds'],
    [undefined, '25 seeds'],
  ] as const) {
    const terminal = new FakeTerminal(80);
    await showEvents(terminal, (control) => {
      makeStatusSender(control)(formatSearchProgress(PROGRESS, seeds), 0.25);
      expect(terminal.screenText).toBe(
        `  ${progressBar(0.25, 24)}  ${text} in 10.0 s, 1500 s simulated`,
      );
    });
    expect(terminal.screenText).toBe('');
  }
});

test('a status line has a progress bar only if its completed fraction is known', async () => {
  const terminal = new FakeTerminal(80);
  await showEvents(terminal, (control) => {
    makeStatusSender(control)('30 s simulated', 0.5);
    expect(terminal.screenText).toBe(`  ${progressBar(0.5, 24)}  30 s simulated`);
    makeStatusSender(control)('shrinking');
    expect(terminal.screenText).toBe('  shrinking');
  });
});

test('with --json the view prints no progress bar', async () => {
  const terminal = new FakeTerminal(80);
  const send = (control: ExperimentControl): void => {
    sendNote(control, 'note\n');
    makeStatusSender(control)('searching', 0.25);
  };
  await showEvents(terminal, send, { json: true });
  expect(terminal.written).toBe('note\n');
});
