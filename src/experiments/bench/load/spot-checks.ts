/** Checks after the measurements for work that a store could omit without a wrong measured read. */
import type { Json } from '../../../../checker/index.ts';
import type { Invocation } from '../../../contracts/client.ts';
import { mayReadStale, toConnectOptions } from './generator.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import { listMeasuredFunctions, type OperationStream } from './operations.ts';
import type { PrepareOptions } from './prepare.ts';
import type { WrongReads } from './read-verifier.ts';
import { findValueBytesMax } from './values.ts';
import type { RunPlan } from '../../../plan/run-plan.ts';

const UPDATED_KEYS_MAX = 8;
const SCAN_LENGTH_MAX = 100;
const UPDATING_FUNCTIONS = ['write', 'update', 'read-modify-write'];

/** Returns the result of an operation; undefined after an error, which ends the check. */
export type PerformOperation = (invocation: Invocation) => Promise<Json | undefined>;

/** Needs a load phase without errors. A read mode that allows stale reads proves nothing. */
export async function runSpotChecks(
  prepared: PrepareOptions,
  run: RunPlan,
): Promise<WrongReads | undefined> {
  const { store, operations, stream, clock, signal, unmeasured, guard } = prepared;
  const checks = [
    [store.target.functions.includes('read') ? UPDATING_FUNCTIONS : [], findIgnoredUpdate],
    [['scan'], findShortScans],
  ] as const;
  for (const [functions, check] of checks) {
    const operation = operations.find((one) =>
      functions.some((f) => f === one.type || listMeasuredFunctions(one).includes(f)),
    );
    if (operation === undefined || mayReadStale(run, operation)) continue;
    await using client = store.target.connect(
      store.url(await store.findLeader()),
      toConnectOptions(operation),
    );
    const example = await check(stream, async (invocation) => {
      const isFull =
        invocation.f === 'write' &&
        guard?.admitWrite(findValueBytesMax(stream.data), false) === false;
      if (isFull || signal.aborted) return undefined;
      const sentNs = clock.now();
      const completion = await client.invoke(invocation, OPERATION_TIMEOUT_NS);
      if (completion.type === 'ok') unmeasured.recordSuccess();
      else unmeasured.recordError(completion.error, clock.now() - sentNs);
      return completion.type === 'ok' ? completion.value : undefined;
    });
    if (example !== undefined) return { count: 1, example };
  }
  return undefined;
}

/** A late write of the load may replace the new value, so only the return of the old one is wrong. */
export async function findIgnoredUpdate(
  stream: OperationStream,
  perform: PerformOperation,
): Promise<string | undefined> {
  for (let i = 0; i < Math.min(UPDATED_KEYS_MAX, stream.data.keys); i++) {
    const key = stream.keyName(i);
    const [read, value] = [{ f: 'read', key, value: null }, stream.values.nextValue(key)];
    const before = await perform(read);
    if (before === undefined || (await perform({ f: 'write', key, value })) === undefined) break;
    const after = await perform(read);
    if (after === undefined) break;
    if (after === before && after !== value)
      return `the key ending in ${key} kept its old value after an acknowledged update`;
  }
  return undefined;
}

/** In any order of the keys, the first of n keys starts a range of at least n. */
export async function findShortScans(
  stream: OperationStream,
  perform: PerformOperation,
): Promise<string | undefined> {
  const length = Math.min(
    SCAN_LENGTH_MAX,
    stream.data.keys,
    stream.data.scanLengths?.[1] ?? Infinity,
  );
  for (let i = 0; i < length; i++) {
    const values = await perform({ f: 'scan', key: stream.keyName(i), value: length });
    if (!Array.isArray(values) || values.length >= length) return undefined;
  }
  return `no scan of ${length} keys returned that many values`;
}
