import { expect, test } from 'vitest';
import { isBlockedByFetch } from './blocked-ports.ts';

test('isBlockedByFetch agrees with the ports that fetch rejects', async () => {
  for (const port of [1719, 2049, 4190, 6000, 6669, 6679, 10_080, 1718, 6001, 6670, 10_081]) {
    // No server is needed, because fetch rejects a blocked port before connecting.
    const signal = AbortSignal.timeout(500);
    const error: unknown = await fetch(`http://127.0.0.1:${port}`, { signal }).then(
      () => undefined,
      (reason: Error) => reason.cause,
    );
    const isRefused = error instanceof Error && error.message === 'bad port';
    expect([port, isBlockedByFetch(port)]).toEqual([port, isRefused]);
  }
});
