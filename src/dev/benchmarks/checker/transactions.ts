import { defined } from '../../../lib/assert.ts';
import { makeRandom } from '../../../lib/prng.ts';
import type { HistoryOptions } from './simulated-object.ts';

/** The number of keys in use. A key is replaced after `APPENDS_PER_KEY_MAX` appends. */
const ACTIVE_KEY_COUNT = 100;
const APPENDS_PER_KEY_MAX = 32;
const MICRO_OPS_PER_TRANSACTION = 4;
const OUTPUT_CHUNK_CHARS = 1 << 16;

interface AppendListState {
  readonly key: number;
  readonly values: number[];
  /** The number of appends that have been invoked. */
  invoked: number;
}

interface ListMicroOperation {
  readonly list: AppendListState;
  /** The appended value; undefined for a read. */
  readonly value: number | undefined;
}

/**
 * Yields a strictly serializable list-append history: each transaction takes effect at its
 * completion. The planted violation is a read that misses committed appends.
 */
export function* generateTransactions(options: HistoryOptions): Generator<string, void> {
  const { operations: transactions, clients, violationAt } = options;
  const random = makeRandom(options.seed);
  const calls: (readonly ListMicroOperation[] | undefined)[] = Array.from(
    { length: clients },
    () => undefined,
  );
  const lists = Array.from({ length: ACTIVE_KEY_COUNT }, (_, key): AppendListState => ({
    key,
    values: [],
    invoked: 0,
  }));
  let keys = ACTIVE_KEY_COUNT;
  let [invoked, ended, index] = [0, 0, 0];
  let isPlanted = violationAt === undefined;
  let text = '';
  const add = (type: string, process: number, value: readonly string[]): void => {
    text +=
      `{"index":${index},"time":${index * 1000},"type":"${type}","process":${process},"f":"txn",` +
      `"value":[${value.join()}]}\n`;
    index++;
  };
  const draw = (): ListMicroOperation => {
    const slot = random.integer(0, ACTIVE_KEY_COUNT - 1);
    const list = defined(lists[slot], 'a slot has no list');
    if (random.float() < 0.5) return { list, value: undefined };
    list.invoked++;
    if (list.invoked === APPENDS_PER_KEY_MAX) lists[slot] = { key: keys++, values: [], invoked: 0 };
    return { list, value: list.invoked };
  };
  const applyStep = ({ list: { key, values }, value }: ListMicroOperation): string => {
    if (value !== undefined) {
      values.push(value);
      return `["append",${key},${value}]`;
    }
    const isStale =
      !isPlanted &&
      ended >= (violationAt ?? 0) * transactions &&
      values.length > 2 * MICRO_OPS_PER_TRANSACTION;
    isPlanted ||= isStale;
    return `["r",${key},[${(isStale ? values.slice(0, 1) : values).join()}]]`;
  };
  while (ended < transactions) {
    const process = random.integer(0, clients - 1);
    const call = calls[process];
    if (call !== undefined) {
      add('ok', process, call.map(applyStep));
      calls[process] = undefined;
      ended++;
    } else if (invoked < transactions) {
      const steps = Array.from({ length: MICRO_OPS_PER_TRANSACTION }, draw);
      const invocation = steps.map(({ list: { key }, value }) =>
        value === undefined ? `["r",${key},null]` : `["append",${key},${value}]`,
      );
      add('invoke', process, invocation);
      calls[process] = steps;
      invoked++;
    }
    if (text.length < OUTPUT_CHUNK_CHARS) continue;
    yield text;
    text = '';
  }
  yield text;
}
