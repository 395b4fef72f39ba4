import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import { type BatchEntry, type BatchLoading, WRITE_BATCH } from '../../../contracts/batch.ts';
import type { Client } from '../../../contracts/client.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { systemClock } from '../../../harness/system-clock.ts';
import { BASIC_FOOTPRINT } from '../../../targets/footprint.ts';
import { QuotaGuard } from '../../guards/quota-guard.ts';
import { populateKeys } from './populate.ts';
import type { PrepareOptions } from './prepare.ts';
import { BATCH_BYTES_MAX } from './write-batcher.ts';

const [KEYS, VALUE_BYTES] = [5000, 100];
const COST = {
  bytesPerWrite: 100,
  valueFactor: 1,
  keepsOldValues: true,
  workingBytes: () => 0,
  lagNs: 10 * MILLISECOND,
};
const KEY_BYTES = COST.bytesPerWrite + VALUE_BYTES;

interface MockStore {
  readonly batchLoading?: BatchLoading | undefined;
  readonly findError?: (entries: readonly BatchEntry[]) => string | undefined;
  readonly sizeOf?: (key: number) => number;
  readonly limitBytes?: number;
}

/** Loads a mock store, each of whose requests advances the clock by a second. */
async function load({ findError, sizeOf = () => VALUE_BYTES, limitBytes, ...traits }: MockStore) {
  const [stored, unwritten]: [string[], string[]] = [[], []];
  const requests: (readonly BatchEntry[])[] = [];
  let [log, heldMax] = ['', 0];
  const client: Client = {
    async invoke({ f, key = '', value }) {
      const entries =
        f === WRITE_BATCH ? (value as readonly BatchEntry[]) : [[key, value] as const];
      requests.push(entries);
      await setImmediate();
      const error = findError?.(entries);
      if (error !== undefined) return { type: 'info', error };
      stored.push(...entries.map(([name]) => name));
      return { type: 'ok', value };
    },
    async [Symbol.asyncDispose]() {},
  };
  const readQuotas = async () =>
    limitBytes === undefined
      ? []
      : [
          {
            name: 'the quota',
            usedBytes: stored.length * KEY_BYTES,
            limitBytes,
            evicts: false,
            cost: COST,
          },
        ];
  const guard = new QuotaGuard({
    footprint: { ...BASIC_FOOTPRINT, readQuotas },
    listUrls: () => [],
    allowsEviction: false,
    guards: 1,
    connections: 32,
    valueBytes: VALUE_BYTES,
  });
  await guard.renew();
  const target = { name: 'mock', batchLoading: { keysMax: 100 }, ...traits, connect: () => client };
  const prepared = {
    store: { target, findLeader: async () => 'n1', url: () => '' },
    operations: [{ type: 'read' }],
    stream: {
      data: { valueBytes: VALUE_BYTES },
      countInitialWrites: () => KEYS,
      *initialWrites() {
        for (let i = 0; i < KEYS; i++) {
          heldMax = Math.max(heldMax, i - stored.length);
          yield { f: 'write', key: `k${i}`, value: 'x'.repeat(sizeOf(i)) };
        }
      },
    },
    clock: { ...systemClock(), now: () => requests.length * SECOND },
    signal: guard.signal,
    unmeasured: new OperationCounter(Infinity),
    guard,
  } as unknown as PrepareOptions;
  const phase = await populateKeys(prepared, (text) => (log += text), unwritten);
  expect(new Set(stored).size).toBe(stored.length);
  expect(phase?.succeeded).toBe(stored.length);
  return { phase, requests, unwritten, log, heldMax, sign: guard.sign };
}

test('the load phase streams batches, reports its progress, and then finishes the store', async () => {
  const finish = vi.fn<() => Promise<void>>().mockResolvedValue();
  const { phase, requests, log, heldMax } = await load({ batchLoading: { keysMax: 100, finish } });
  expect(phase).toMatchObject({ started: KEYS, succeeded: KEYS });
  expect(requests).toHaveLength(KEYS / 100);
  expect(heldMax).toBeLessThanOrEqual(1000);
  expect(log).toMatch(/\d00 of 5000 keys are written/);
  expect(finish).toHaveBeenCalledOnce();
});

test('a target without batches receives single writes', async () => {
  expect((await load({ batchLoading: undefined })).requests).toHaveLength(KEYS);
});

test('the actual sizes of the values limit a batch, and a larger value is sent alone', async () => {
  const { phase, requests } = await load({
    sizeOf: (key) => (key === 7 ? 2 * BATCH_BYTES_MAX : 2 * key),
  });
  const oversized = requests.filter(
    (entries) =>
      entries.reduce((sum, [, value]) => sum + (value as string).length, 0) > BATCH_BYTES_MAX,
  );
  expect(oversized.flat().map(([key]) => key)).toEqual(['k7']);
  expect(phase?.succeeded).toBe(KEYS);
});

test.each([
  [30, 25],
  [1, 1],
])('a server that takes %i keys at once receives %i, without errors', async (limit, size) => {
  const { phase, requests, log } = await load({
    findError: ({ length }) => (length > limit ? 'too many operations' : undefined),
  });
  expect(phase).toMatchObject({ started: KEYS, succeeded: KEYS });
  expect(requests.at(-1)).toHaveLength(size);
  expect(log.match(/too many operations/g)).toHaveLength(1);
});

test('a key that the store refuses does not take its batch with it', async () => {
  const { phase, unwritten } = await load({
    findError: (entries) => (entries.some(([key]) => key === 'k4990') ? 'no' : undefined),
  });
  expect(phase).toMatchObject({ started: KEYS, succeeded: KEYS - 1 });
  expect(unwritten).toEqual(['k4990']);
});

test('a store that refuses everything ends the load', async () => {
  await expect(load({ findError: () => 'no' })).rejects.toMatchObject({ code: 'GONG-E314' });
});

test('a full store receives no further batch', async () => {
  const { requests, sign } = await load({ findError: () => 'No space left on device' });
  expect(sign?.why).toContain('No space left');
  expect(requests.length).toBeLessThanOrEqual(8);
});

test('batches stop at 90 % of a quota, but not before it', async () => {
  const fitting = await load({ limitBytes: (KEYS * KEY_BYTES) / 0.88 });
  expect(fitting).toMatchObject({ phase: { succeeded: KEYS }, sign: undefined });
  const { phase, sign } = await load({ limitBytes: KEYS * KEY_BYTES });
  expect(sign?.why).toContain('the quota');
  expect(phase?.succeeded).toBeLessThanOrEqual(0.9 * KEYS);
});

test('a store that refuses to analyze the keys causes only a warning', async () => {
  const { log } = await load({
    batchLoading: { keysMax: 100, finish: () => Promise.reject(new Error('permission denied')) },
  });
  expect(log).toMatch(/warning: .*permission denied/);
});
