import { expect, onTestFinished, test, vi } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { ProbeConnections } from './probe-connections.ts';

function setUp() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const events: string[] = [];
  const open = () => {
    events.push('open');
    return { [Symbol.dispose]: () => void events.push('close') };
  };
  const connections = new ProbeConnections(open, (url) => url === 'costly');
  const probe = (url: string, succeeds = true) =>
    connections.lend(url, SECOND, async (_, timeoutNs) => {
      events.push(`${timeoutNs / SECOND} s`);
      return succeeds ? {} : undefined;
    });
  return { events, probe };
}

test('a costly login gets more time, and its connection stays until the probes stop', async () => {
  const { events, probe } = setUp();
  await probe('costly');
  await probe('costly');
  expect(events).toEqual(['open', '3 s', '1 s']);
  await vi.runAllTimersAsync();
  expect(events.at(-1)).toBe('close');
});

test('a cheap connection, and that of a failed probe, closes at once', async () => {
  const { events, probe } = setUp();
  await probe('cheap');
  await probe('costly', false);
  expect(events).toEqual(['open', '1 s', 'close', 'open', '3 s', 'close']);
});
