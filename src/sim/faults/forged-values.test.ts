import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { readIntactBatchAt } from '../../raft/driver/wal-segments.ts';
import { injectFault } from './faults.ts';
import { WalPayloadForger } from './forged-values.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

/** Returns the salts of the valid WAL batches embedded in an encoded value. */
function saltsIn(value: string): readonly number[] {
  const bytes = new TextEncoder().encode(value);
  return Array.from(bytes.keys()).flatMap((at) => readIntactBatchAt(bytes, at)?.salt ?? []);
}

test('forged values contain valid WAL batches, both unsalted and with a guessable salt', () => {
  const forger = new WalPayloadForger();
  const salts = Array.from({ length: 20 }, (_, i) =>
    saltsIn(forger.generateWalLookalikeValue(makeRandom(i))),
  );
  expect(salts.every((found) => found.length > 0)).toBe(true);
  expect(new Set(salts.flat())).toEqual(new Set([0, 1]));
});

test('the forged-values fault writes forged values until it ends', async () => {
  const written: string[] = [];
  const { cluster, play, pass } = startTestCluster({
    observers: [
      {
        onClientRequest: (_life, _request, what) => {
          if (what.type !== 'command' || what.command.type !== 'put') return;
          written.push(what.command.value);
        },
      },
    ],
  });
  await pass(2 * SECOND);
  const fault = { type: 'forged-values', everyNs: SECOND / 10 } as const;
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('forger')));
  await pass(3 * SECOND);
  await play(async () => inForce[Symbol.asyncDispose]());
  const count = written.length;
  expect(count).toBeGreaterThan(15);
  expect(written.every((value) => saltsIn(value).length > 0)).toBe(true);
  await pass(3 * SECOND);
  expect(written.length - count).toBeLessThanOrEqual(1);
});
