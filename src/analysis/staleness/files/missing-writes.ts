import type { Model, Operation } from '../../../../checker/index.ts';
import { canonicalJson } from '../../../../checker/internal.ts';
import { wereRepeated } from '../../anomalies/convergence.ts';
import { findWritesMissedByAll } from '../../anomalies/missed-writes.ts';
import { isRead } from '../../anomalies/relaxation.ts';
import { MISSING_INDEX, READ_KIND } from '../effects.ts';
import type { MissingWrites } from '../measure.ts';
import type { RegisterAnalysis } from '../register.ts';

/** Finds the writes of a register that every final read of a run misses. */
export function findMissingWrites(
  { effects: { table, kind }, versions, late }: RegisterAnalysis,
  model: Model,
  finalReadsNs: number,
): MissingWrites | undefined {
  const lastRow = kind.lastIndexOf(READ_KIND);
  if (lastRow < 0 || (versions?.corrupt.length ?? 0) > 0) return undefined;
  const finalRead = table.operation(lastRow);
  const isMeasured = (versions?.of[lastRow] ?? MISSING_INDEX) !== MISSING_INDEX;
  const isFresh = isMeasured && late.at(-1)?.row !== lastRow;
  if (isFresh || finalRead.invokeTime < finalReadsNs) return undefined;

  const operations = table.operations();
  const completed = operations.filter(({ outcome }) => outcome === 'ok');
  const finalReads = completed.filter((each) => isRead(each) && each.invokeTime >= finalReadsNs);
  const writes = findWritesMissedByAll(finalReads, operations, model);
  if (writes.length === 0) return undefined;

  const valuesOf = (operation: Operation, role: 'produces' | 'requires'): readonly string[] => {
    const value = model.overwrite?.(operation)?.[role];
    return value === undefined ? [] : [canonicalJson(value)];
  };
  const values = new Set(writes.flatMap((write) => valuesOf(write, 'produces')));
  const observers = completed.filter((each) =>
    valuesOf(each, 'requires').some((value) => values.has(value)),
  );
  const ids = new Set(writes.map(({ id }) => id));
  const misses = late.filter(({ newer }) => ids.has(table.id(newer))).map(({ row }) => row);
  // In a chain of compare-and-sets, each one proves that the earlier ones survived. If the chain
  // grew after the reads had fallen behind, the reads are only stale.
  const firstMissAt = table.operation(misses[0] ?? lastRow).return;
  const isChain = operations.every((each) => isRead(each) || each.f === 'cas');
  if (isChain && observers.some((each) => !isRead(each) && each.invoke > firstMissAt))
    return undefined;

  const isConclusive = wereRepeated(finalReads);
  const lastSeenAt = observers.at(-1)?.invoke ?? -1;
  const readRows = misses.filter((row) => isConclusive && table.operation(row).return > lastSeenAt);
  return { writes, finalRead, isConclusive, readRows: new Set(readRows) };
}
