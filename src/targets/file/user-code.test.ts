import { expect, onTestFinished, test, vi } from 'vitest';
import { UserCodeBoundary, UserCodeTimeoutError } from './user-code.ts';

test('the time for which Gong blocks a call does not count towards its limit', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const beganMs = Date.now();
  const elapsedMs = (): number => Date.now() - beganMs;
  const ended = new UserCodeBoundary('fault.ts')
    .runWithTimeout(
      100,
      () => new Promise(() => {}),
      undefined,
      () => Math.min(elapsedMs(), 250),
    )
    .catch((error: unknown) => [error, elapsedMs()]);
  await vi.runAllTimersAsync();
  expect(await ended).toEqual([expect.any(UserCodeTimeoutError), 350]);
});
