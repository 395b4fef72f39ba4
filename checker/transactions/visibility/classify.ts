import type { MissedWriteClass, Step } from '../anomaly.ts';
import { type TransactionHistory, writtenOrLastReadValue } from '../history.ts';
import type { Visibility } from '../levels.ts';
import { rotateToAntiDependency } from '../names.ts';
import { isRangeRead } from '../ranges.ts';
import { HEAVY_STEP_COST, type Task, type WorkMeter } from '../task.ts';

const NON_MONOTONIC_REASON =
  'a transaction that has read from another one must not miss any of its writes in later reads';

/** The anomalies of the levels with a `Visibility`, the most severe first. */
export const MISSED_WRITE_CLASSES: readonly MissedWriteClass[] = [
  { name: 'non-monotonic-read', level: 'monotonic-atomic-view', reason: NON_MONOTONIC_REASON },
  {
    name: 'non-monotonic-read-process',
    level: 'strong-session-monotonic-atomic-view',
    reason: NON_MONOTONIC_REASON,
  },
  {
    name: 'fractured-read',
    level: 'read-atomic',
    reason:
      'a transaction must not miss a write of a transaction that it reads from, or of an earlier one in its process',
  },
  {
    name: 'causality-violation',
    level: 'causal',
    reason:
      'a transaction must not miss a write that precedes it through a chain of reads and processes',
  },
];

/**
 * Classifies a proof in which each anti-dependency belongs to a read that missed a visible write.
 * Returns undefined for any other proof, and for one without an anti-dependency.
 */
export function* classifyMissedWrite(
  cycles: readonly (readonly Step[])[],
  meter: WorkMeter,
): Task<MissedWriteClass | undefined> {
  const needed = new Set<Visibility>();
  let hasSessions = false;
  for (const cycle of cycles) {
    if (meter.chargeSteps(HEAVY_STEP_COST + 4 * cycle.length)) yield;
    if (cycle.some(({ type }) => type === 'real-time')) return undefined;
    hasSessions ||= cycle.some(({ type }) => type === 'session');
    const [first, ...path] = rotateToAntiDependency(cycle);
    if (first?.type !== 'read-write') continue;
    if (path.some(({ type }) => type !== 'write-read' && type !== 'session')) return undefined;
    if (path.length > 1) needed.add('transitive');
    else needed.add(first.followsRead === true ? 'earlier-reads' : 'direct');
  }
  const [monotonic, monotonicInSession, atomic, causal] = MISSED_WRITE_CLASSES;
  if (needed.has('transitive')) return causal;
  if (needed.has('direct')) return atomic;
  if (needed.size === 0) return undefined;
  return hasSessions ? monotonicInSession : monotonic;
}

/** Sets `followsRead` in a cycle of an anti-dependency and a write-read edge, if it holds. */
export function markOrderOfReads(
  history: TransactionHistory,
  cycle: readonly Step[],
): readonly Step[] {
  const [missed, seen] = cycle;
  if (cycle.length !== 2 || missed?.type !== 'read-write' || seen?.type !== 'write-read')
    return cycle;
  const { begin, end, detail, hasRegisters = false, key, version, versions } = history;
  const indexes = new Map<string, number>();
  const contains = (row: number, value: number): boolean => {
    const id = `${version[row]} ${value}`;
    const at = indexes.get(id) ?? versions.at(version[row] as number)?.values.indexOf(value) ?? -1;
    indexes.set(id, at);
    return at >= 0 && at < (detail[row] as number);
  };
  let hasSeen = false;
  for (let row = begin[missed.from] as number; row < (end[missed.from] as number); row++) {
    if ((version[row] as number) < 0) continue;
    if (hasSeen && key[row] === missed.key && !isRangeRead(history, row)) {
      const isMissed = hasRegisters
        ? writtenOrLastReadValue(history, row) === missed.before
        : !contains(row, missed.after);
      if (isMissed) return [{ ...missed, followsRead: true }, seen];
    }
    hasSeen ||= key[row] === seen.key && contains(row, seen.before);
  }
  return cycle;
}
