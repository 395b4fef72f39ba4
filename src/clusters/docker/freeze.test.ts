import { expect, test, vi } from 'vitest';
import { pauseWithRetries } from './node-container.ts';

const BUSY = new Error('OCI runtime pause failed: unable to freeze: unknown');

const pausing = () => vi.fn<() => Promise<void>>();

test('pausing a container is retried when the kernel is too busy to freeze it', async () => {
  const pause = pausing()
    .mockRejectedValueOnce(BUSY)
    .mockRejectedValueOnce(BUSY)
    .mockResolvedValue();
  await pauseWithRetries({ pause });
  expect(pause).toHaveBeenCalledTimes(3);
});

test('pausing a container throws other errors immediately, and busy errors after the last retry', async () => {
  const gone = new Error('no such container');
  const pause = pausing().mockRejectedValue(gone);
  await expect(pauseWithRetries({ pause })).rejects.toBe(gone);
  expect(pause).toHaveBeenCalledTimes(1);
  await expect(pauseWithRetries({ pause: pausing().mockRejectedValue(BUSY) })).rejects.toBe(BUSY);
});
