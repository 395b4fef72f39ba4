import type { Operation } from '../../../checker/index.ts';
import type { KeyOrder } from '../../results/verdict.ts';
import type { PartitionWithResult } from './initial-states.ts';
import type { KeyPartition } from './key-partition.ts';
import { toReportedTrace } from './reported-explanation.ts';
import { type ModelAndLineMapper, toReportedOperation } from './verdict.ts';

const KEYS_MAX = 50;

/** Selects the keys whose witnesses get a timeline: the first ones of the history. */
export function selectTracedKeys(parts: readonly KeyPartition[]): readonly KeyPartition['key'][] {
  return parts.slice(0, KEYS_MAX).map(({ key }) => key);
}

/** Lists the orders of the traced keys, undecided keys first. */
export function listKeyOrders(
  results: readonly PartitionWithResult[],
  context: ModelAndLineMapper,
): readonly KeyOrder[] {
  const traced = results.flatMap(({ part, proved: { verdict, order } }) =>
    order === undefined || verdict.valid === false ? [] : [{ part, valid: verdict.valid, order }],
  );
  return traced
    .toSorted((a, b) => Number(a.valid === true) - Number(b.valid === true))
    .slice(0, KEYS_MAX)
    .map(({ part, valid, order: { trace, length } }) => {
      const { columns } = part.table();
      const report = (one: Operation) => toReportedOperation(one, context, columns);
      const operations = [...trace.order, ...trace.next].map(({ operation }) => report(operation));
      const key = part.key ?? null;
      return { key, valid, length, trace: toReportedTrace(trace, report), operations };
    });
}
