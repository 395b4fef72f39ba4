import type { Level } from '../levels.ts';
import type { SmallTransaction, StoredObjectType } from './small-history.ts';

/** In a table, a transaction may start at the time at which the previous one of its process ends. */
export function precedesInSameProcess(a: SmallTransaction, b: SmallTransaction): boolean {
  return a.process === b.process && a.outcome === 'ok' && a.complete <= b.invoke;
}

interface ObservedRead {
  readonly key: string;
  /** The other transactions whose writes the read returned. */
  readonly writers: readonly SmallTransaction[];
  /** Whether the read returned the last write to the key of its own transaction, if there is one. */
  readonly hasOwnWrite: boolean;
  /** False for a read of a register that its transaction has written. */
  readonly isExternal: boolean;
  readonly isInRange: boolean;
}

/**
 * Returns the levels up to causal consistency that hold in one commit order, by the axioms of Biswas
 * and Enea. The order must satisfy read committed.
 */
export function listWeakLevels(
  order: readonly SmallTransaction[],
  objects: StoredObjectType,
): readonly Level[] {
  const reads = new Map(order.map((reader) => [reader, observeReads(order, reader, objects)]));
  const writersOf = (some: readonly ObservedRead[]) => some.flatMap(({ writers }) => writers);
  const direct = (reader: SmallTransaction): readonly SmallTransaction[] => [
    ...writersOf(reads.get(reader) ?? []),
    ...order.filter((other) => precedesInSameProcess(other, reader)),
  ];
  const transitive = (reader: SmallTransaction): readonly SmallTransaction[] =>
    direct(reader).flatMap((other) => [other, ...transitive(other)]);
  const holds = (
    visible: (
      reader: SmallTransaction,
      earlier: readonly ObservedRead[],
      isInRange: boolean,
    ) => readonly SmallTransaction[],
  ): boolean =>
    reads.entries().every(([reader, all]) =>
      all.every(({ key, writers, hasOwnWrite, isExternal, isInRange }, i) => {
        const newest = Math.max(-1, ...writers.map((writer) => order.indexOf(writer)));
        const isMissed = (other: SmallTransaction): boolean =>
          order.indexOf(other) > newest &&
          other.steps.some(([f, written]) => f === 'append' && written === key);
        return (
          hasOwnWrite && !(isExternal && visible(reader, all.slice(0, i), isInRange).some(isMissed))
        );
      }),
    );

  const levels: Level[] = ['read-committed'];
  const isMonotonic = holds((_, earlier, isInRange) => (isInRange ? [] : writersOf(earlier)));
  if (isMonotonic) levels.push('monotonic-atomic-view');
  const keepsSessions = order.every(
    (later, i) => !order.slice(i + 1).some((other) => precedesInSameProcess(other, later)),
  );
  if (!keepsSessions) return levels;
  levels.push('strong-session-read-committed');
  if (isMonotonic) levels.push('strong-session-monotonic-atomic-view');
  if (holds(direct)) levels.push('read-atomic');
  if (holds(transitive)) levels.push('causal');
  return levels;
}

function observeReads(
  all: readonly SmallTransaction[],
  reader: SmallTransaction,
  objects: StoredObjectType,
): readonly ObservedRead[] {
  const own = new Map<string, number>();
  return reader.steps.flatMap(([f, key, values, mark]) => {
    if (f === 'append') own.set(key, values);
    if (f === 'append' || reader.outcome !== 'ok') return [];
    const shown = objects === 'lists' ? values : values.slice(-1);
    const writers = all.filter(
      (other) =>
        other !== reader &&
        other.steps.some(
          (step) => step[0] === 'append' && step[1] === key && shown.includes(step[2]),
        ),
    );
    const hasOwnWrite = !own.has(key) || own.get(key) === values.at(-1);
    return [
      {
        key,
        writers,
        hasOwnWrite,
        isExternal: objects === 'lists' || !own.has(key),
        isInRange: mark !== undefined,
      },
    ];
  });
}
