import type { Anomaly, Step } from '../anomaly.ts';
import { READ_WRITE, SESSION_EDGE, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { type TransactionHistory, WRITE_VERSION_MARKER } from '../history.ts';
import {
  classifyCycle,
  CYCLE_ANOMALY_CLASSES,
  CYCLE_SUFFIXES,
  type CycleClass,
  type CycleSuffix,
  cycleSuffixOf,
} from '../names.ts';
import { runTask, WorkMeter } from '../task.ts';
import { classifyMissedWrite, MISSED_WRITE_CLASSES } from '../visibility/classify.ts';
import type { WriteIndex } from '../writes.ts';
import type { KeyVersions, VersionOrders } from './version-orders.ts';

export interface ToleranceFacts {
  readonly history: TransactionHistory;
  readonly writes: WriteIndex;
  readonly tolerated: readonly string[];
  /** Without them, any edge may be a shortcut. */
  readonly orders: VersionOrders | undefined;
}

/**
 * Returns a tolerated anomaly that the history may have instead of a reported cycle.
 *
 * A proof has one cycle for each order of writes that it excludes, and only one of them exists. A
 * read of a retried value may have seen the aborted attempt.
 */
export function findToleratedAlternative(
  { name, cycle }: Anomaly,
  facts: ToleranceFacts,
): string | undefined {
  const { writes, tolerated } = facts;
  const cycles = new Set<readonly Step[]>(cycle && [cycle]);
  for (const each of cycles) {
    for (const step of each) {
      if ('otherwise' in step && step.otherwise !== undefined) cycles.add(step.otherwise);
      if (!('key' in step) || step.before === undefined || !tolerated.includes('G1a')) continue;
      if (writes.attempts.has(writes.findWriteRow(step.key, step.before))) return 'G1a';
    }
  }
  // A read misses a write whether or not that write created the next version.
  const isMissedWrite = MISSED_WRITE_CLASSES.some((kind) => kind.name === name);
  for (const each of isMissedWrite && cycles.size === 1 ? [] : cycles) {
    const missedWrite = cycles.size > 1 && runTask(classifyMissedWrite([each], new WorkMeter()));
    if (missedWrite && tolerated.includes(missedWrite.name)) return missedWrite.name;
    const found = isMissedWrite
      ? tolerated.find((one) => one === classifyCycle(each) + suffixOf(each))
      : findToleratedDirectCycle(each, facts);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * In Adya's graph, a shortcut is a path through the writers of the versions that it skips. A cycle
 * with shortcuts is therefore a closed walk. If the walk visits a transaction twice, it proves only
 * some cycle that is at least as severe.
 */
function findToleratedDirectCycle(
  cycle: readonly Step[],
  facts: ToleranceFacts,
): string | undefined {
  const { history, orders, tolerated, writes } = facts;
  const findAmong = (classes: readonly CycleClass[], suffixes: readonly CycleSuffix[]) =>
    tolerated.find((name) => classes.some((one) => suffixes.some((end) => one + end === name)));
  const [cycleClass, suffix] = [classifyCycle(cycle), suffixOf(cycle)];
  const suffixesFrom = (first: CycleSuffix) =>
    CYCLE_SUFFIXES.slice(CYCLE_SUFFIXES.indexOf(first), CYCLE_SUFFIXES.indexOf(suffix) + 1);
  // An anti-dependency survives unless its reader may have written the next version. Among several
  // nonadjacent ones, it may survive only in a G2-item, which snapshot isolation permits.
  const keepsAntiDependency =
    cycleClass !== 'G-nonadjacent' &&
    cycle.some(
      (step) => step.type === 'read-write' && writes.findLastWriteRow(step.from, step.key) < 0,
    );
  const severe = CYCLE_ANOMALY_CLASSES.slice(
    CYCLE_ANOMALY_CLASSES.indexOf(keepsAntiDependency ? 'G-single' : 'G0'),
    CYCLE_ANOMALY_CLASSES.indexOf(cycleClass) + 1,
  );
  const possible = findAmong(severe, suffixesFrom(''));
  if (possible === undefined || orders === undefined) return possible;

  const visited = new Set(cycle.map(({ from }) => from));
  const walk: Pick<Step, 'type'>[] = [];
  for (const step of cycle) {
    walk.push({ type: mostSpecificType(step, cycleClass, history, orders) });
    const skipped = listSkippableWriters(step, writes, orders);
    if (skipped.some((writer) => visited.has(writer))) return possible;
    for (const writer of skipped) visited.add(writer);
    if (skipped.length > 0) walk.push({ type: 'write-write' });
  }
  return findAmong([cycleClass, classifyCycle(walk)], suffixesFrom(suffixOf(walk)));
}

/** Returns the transactions whose versions may lie between the two versions of an edge. */
function listSkippableWriters(
  step: Step,
  writes: WriteIndex,
  orders: VersionOrders,
): readonly number[] {
  if (step.type !== 'write-write' && step.type !== 'read-write') return [];
  const { type, from, to, key, before } = step;
  if (orders.hasCertainEdge(from, to, type === 'write-write' ? WRITE_WRITE : READ_WRITE)) return [];
  const source = before === undefined ? -1 : writes.owner[writes.findWriteRow(key, before)];
  const { ordered, unordered } = orders.keys[key] as KeyVersions;
  return [...ordered.slice(1), ...unordered]
    .map(({ writer }) => writer)
    .filter((writer) => writer !== source && writer !== to);
}

/** A cycle does not need a session or real-time edge that may run beside a more specific one. */
function mostSpecificType(
  { type, from, to }: Step,
  cycleClass: CycleClass,
  { begin, end, key, version }: TransactionHistory,
  orders: VersionOrders,
): Step['type'] {
  if (type !== 'session' && type !== 'real-time') return type;
  if (cycleClass !== 'G0' && orders.hasCertainEdge(from, to, WRITE_READ)) return 'write-read';
  if (orders.hasCertainEdge(from, to, WRITE_WRITE)) return 'write-write';
  for (let row = begin[from] as number; row < (end[from] as number); row++) {
    if (version[row] !== WRITE_VERSION_MARKER) continue;
    const { unordered } = orders.keys[key[row] as number] as KeyVersions;
    if (unordered.some(({ writer }) => writer === to)) return 'write-write';
  }
  return orders.hasCertainEdge(from, to, SESSION_EDGE) ? 'session' : type;
}

function suffixOf(cycle: readonly Pick<Step, 'type'>[]): CycleSuffix {
  return cycleSuffixOf(new Set(cycle.map(({ type }) => type)));
}
