import { expect, test } from 'vitest';
import { unwrapSuppressedError } from './first-error.ts';

test('unwrapSuppressedError returns the original error when later disposals also fail', async () => {
  const [cause, heal, stop] = ['cause', 'heal', 'stop'].map((text) => new Error(text));
  const fail = async (): Promise<void> => {
    await using owned = new AsyncDisposableStack();
    owned.defer(() => Promise.reject(stop));
    owned.defer(() => Promise.reject(heal));
    throw cause;
  };
  const thrown = await fail().catch((error: unknown) => error);
  expect(thrown).toBeInstanceOf(SuppressedError);
  expect(unwrapSuppressedError(thrown)).toBe(cause);
  expect(unwrapSuppressedError(heal)).toBe(heal);
});
