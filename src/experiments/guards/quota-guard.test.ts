import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { LoadCost } from '../../contracts/footprint.ts';
import { BASIC_FOOTPRINT } from '../../targets/footprint.ts';
import { type GuardedLoad, QuotaGuard } from './quota-guard.ts';

const LIMIT_BYTES = 1_000_000;
const VALUE_BYTES = 1000;

/** Returns guards for a store whose usage the test sets. A write costs at most twice its value. */
async function createGuards(
  cost: Partial<LoadCost> = {},
  load: Partial<GuardedLoad> = {},
  usedBytes = 0,
) {
  const store = { usedBytes, readings: 0, responds: true };
  const defaults = { bytesPerWrite: 0, valueFactor: 2, keepsOldValues: true, lagNs: 0 };
  const quota = { name: 'the quota', limitBytes: LIMIT_BYTES, evicts: true };
  const readQuotas = async () => {
    store.readings++;
    const all = { ...defaults, workingBytes: () => 0, ...cost };
    return store.responds ? [{ ...quota, usedBytes: store.usedBytes, cost: all }] : [];
  };
  const create = () =>
    new QuotaGuard({
      footprint: { ...BASIC_FOOTPRINT, readQuotas },
      listUrls: () => [],
      allowsEviction: false,
      guards: 1,
      connections: 4,
      valueBytes: VALUE_BYTES,
      ...load,
    });
  const guard = create();
  const guards = [guard, ...Array.from({ length: (load.guards ?? 1) - 1 }, create)];
  await Promise.all(guards.map((one) => one.renew()));
  return { store, guard, guards };
}

/** Returns the number of admitted writes, up to 5000. */
async function write(guard: QuotaGuard, onWrite: () => unknown, isNewKey = false): Promise<number> {
  let count = 0;
  for (; count < 5000 && guard.admitWrite(VALUE_BYTES, isNewKey); count++) await onWrite();
  return count;
}

test('a load that outruns every reading stops below the quota', async () => {
  const { guard } = await createGuards();
  let count = 0;
  while (guard.admitWrite(VALUE_BYTES, false)) count++;
  expect(count).toBe(450);
  expect(guard.signal.aborted).toBe(true);
  expect(guard.admitWrite(0, false)).toBe(false);
});

test.each([1, 4])(
  '%i guards let a load use most of the quota, with few readings',
  async (count) => {
    const { store, guards } = await createGuards({}, { guards: count });
    const apply = () => nextTurn((store.usedBytes += VALUE_BYTES));
    await Promise.all(guards.map((guard) => write(guard, apply)));
    expect(store.usedBytes).toBeGreaterThan(0.85 * LIMIT_BYTES);
    expect(store.usedBytes).toBeLessThanOrEqual(0.9 * LIMIT_BYTES);
    expect(store.readings).toBeLessThan(30 * count);
  },
);

test('a store that frees its old values never stops the load', async () => {
  const { guard } = await createGuards();
  expect(await write(guard, nextTurn)).toBe(5000);
});

test('a store that stops reporting its usage grants no further writes', async () => {
  const { store, guard } = await createGuards();
  store.responds = false;
  expect(await write(guard, nextTurn)).toBe(450);
});

test('only new keys count in a store that overwrites values', async () => {
  const { store, guard } = await createGuards({ keepsOldValues: false });
  store.responds = false;
  expect(await write(guard, () => {})).toBe(5000);
  expect(await write(guard, () => {}, true)).toBe(450);
});

test('the writes of other clients reduce the allowance', async () => {
  const { store, guard } = await createGuards();
  store.usedBytes = 0.89 * LIMIT_BYTES;
  await guard.renew();
  store.responds = false;
  expect(await write(guard, () => {})).toBe(5);
});

test('a nearly full store admits no write, unless its eviction is accepted', async () => {
  const { guard } = await createGuards({}, {}, 950_000);
  expect(guard.sign).toEqual({ why: expect.stringContaining('any write'), evicts: true });
  const accepted = await createGuards({}, { allowsEviction: true }, 950_000);
  expect(await write(accepted.guard, () => {})).toBe(5000);
});

test('buffers and a load phase that cannot fit stop the load before it starts', async () => {
  const { guard: buffered } = await createGuards({ workingBytes: (count) => count * 250_000 });
  expect(buffered.sign?.why).toContain('4 connections');
  const { guard } = await createGuards();
  guard.requireSpace(900_000, 'a load phase');
  expect(guard.sign).toBeUndefined();
  guard.requireSpace(900_001, 'a load phase');
  expect(guard.sign?.why).toContain('a load phase');
});

test('only the error of a full store stops the load', async () => {
  const { guard } = await createGuards();
  guard.noticeError('timed out waiting for a response');
  expect(guard.sign).toBeUndefined();
  guard.noticeError('500 write /data/log: No space left on device');
  expect(guard.sign?.why).toContain('write /data/log');
});
