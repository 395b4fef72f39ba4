/** Tests whether a store and its client handle a large value. The history does not record this. */
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import type { Client } from '../../contracts/client.ts';
import type { Workload } from '../../contracts/workload.ts';
import { formatError } from '../file/error-text.ts';
import { expand, makeLargeValue, shorten } from './codec.ts';

export type ProbeResult =
  | { readonly type: 'intact' }
  /** Every operation succeeded, but one had a wrong result. */
  | {
      readonly type: 'altered';
      readonly why: string;
      /** Whether that result holds the start of the value, so that the store evidently keeps strings. */
      readonly keepsStrings: boolean;
    }
  | { readonly type: 'refused'; readonly why: string };

export interface ProbeRequest {
  readonly workload: Pick<Workload, 'model' | 'functions'>;
  /** A key that nothing else uses. */
  readonly key: string;
  readonly bytes: number;
  /** Whether the values of the workload are strings instead of integers. */
  readonly hasStrings: boolean;
  readonly deadlineNs: number;
}

const KEPT_BYTES_MIN = 4;

type Step = readonly [f: string, value: Json, result?: Json];

/** Never rejects: an error of the client's code counts as a refusal. */
export async function probeLargeValue(
  connect: () => Promise<Client>,
  { workload, key, bytes, hasStrings, deadlineNs }: ProbeRequest,
): Promise<ProbeResult> {
  const [short, small] = hasStrings ? ['p1 ', 'p2 '] : [1, 2];
  const large = makeLargeValue(short, 0, bytes);
  let result: ProbeResult = { type: 'intact' };
  try {
    await using client = await connect();
    for (const [f, value, expected] of listSteps(workload, short, small)) {
      const completion = await client.invoke({ f, key, value: expand(value, large) }, deadlineNs);
      if (completion.type !== 'ok')
        return { type: 'refused', why: `${f} ended with "${formatError(completion.error)}"` };
      const found = completion.applied === false ? 'a mismatch' : shorten(completion.value, large);
      const isWrong = expected !== undefined && !isDeepStrictEqual(found, expected);
      if (result.type !== 'intact' || !(isWrong || completion.applied === false)) continue;
      const start = large.text.slice(0, KEPT_BYTES_MIN);
      const keepsStrings = JSON.stringify(completion.value ?? null).includes(start);
      const why = `${f} returned ${formatError(JSON.stringify(found))}`;
      result = { type: 'altered', why, keepsStrings };
    }
  } catch (error) {
    return { type: 'refused', why: `the client failed with "${formatError(error)}"` };
  }
  return result;
}

/** Sends the large value in every position in which the workload can send or receive it. */
function listSteps(
  { model, functions }: ProbeRequest['workload'],
  large: Json,
  small: Json,
): readonly Step[] {
  const pick = (...names: string[]): string => names.find((f) => functions.includes(f)) ?? '';
  if (model === 'txn-kv') {
    const compareAndRead = (read: Json): Json => [
      ['if', 'a', large],
      ['read', 'a', read],
      ['write', 'b', small],
    ];
    return [
      ['txn', [['write', 'a', large]]],
      ['txn', compareAndRead(null), compareAndRead(large)],
    ];
  }
  const write = pick('write', 'put', 'add', 'append', 'enqueue');
  const read = pick('read', 'get', 'dequeue');
  const isCollection = model === 'set' || model === 'append-list';
  const readLarge: Step = [read, null, isCollection ? [large] : large];
  const steps: Step[] = [[write, large], readLarge];
  if (functions.includes('cas'))
    steps.push(['cas', [large, small]], ['cas', [small, large]], readLarge);
  if (model === 'kv' && functions.includes('append'))
    steps.push(['delete', null], ['append', large], readLarge);
  // A client that has read only a part of the last response fails here.
  return [...steps, model === 'queue' ? [read, null] : readLarge];
}
