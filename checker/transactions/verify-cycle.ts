import type { Step } from './anomaly.ts';
import { COMMITTED, CRASHED, operationsIn, type TransactionHistory } from './history.ts';

/** Replays a cycle from the history alone. @returns the first step that does not hold, if any */
export function verifyCycle(history: TransactionHistory, cycle: readonly Step[]): Step | undefined {
  const replayed = new Map<readonly Step[], readonly string[]>();
  // What a step takes for granted. A cycle under the opposite order of two writes proves their order.
  const unproved = (step: Step, i: number, steps: readonly Step[]): readonly string[] => {
    const isLinked = steps.at(i - 1)?.to === step.from && step.from !== step.to;
    const shown = isLinked && shows(history, step);
    if (shown !== 'if ordered' || !('after' in step)) return shown === true ? [] : ['false'];
    const { key, before, after, otherwise = [] } = step;
    if (otherwise.length === 0) return [`${key} ${before} ${after}`];
    const open = replayed.get(otherwise) ?? [...new Set(otherwise.flatMap(unproved))];
    replayed.set(otherwise, open);
    return open.filter((order) => order !== `${key} ${after} ${before}`);
  };
  return cycle.find((step, i) => unproved(step, i, cycle).length > 0);
}

function shows(history: TransactionHistory, step: Step): boolean | 'if ordered' {
  const { complete, invoke, outcome, process, versions, hasRegisters = false } = history;
  const { from, to } = step;
  const [first, second] = [operationsIn(history, from), operationsIn(history, to)];
  const isRead = (key: number, value?: number): boolean =>
    versions.some((its) => its.key === key && its.values.some((each) => each === value));
  // A crashed transaction happened when somebody saw one of its writes.
  const happened = (row: number, all: typeof first): boolean =>
    outcome[row] === COMMITTED ||
    (outcome[row] === CRASHED && all.some((its) => its.isWrite && isRead(its.key, its.value)));
  if (!happened(from, first) || !happened(to, second)) return false;
  const isBefore = (complete[from] as number) < (invoke[to] as number);
  if (step.type === 'real-time') return isBefore;
  if (step.type === 'session') return isBefore && process[from] === process[to];
  const { key, before } = step;
  const writes = (all: typeof first, value?: number): boolean =>
    all.some((its) => its.isWrite && its.key === key && its.value === value);
  const reads = (all: typeof first): readonly (readonly (number | undefined)[])[] =>
    all.flatMap((its) => (its.key === key && its.seen ? [its.seen] : []));
  const isSeen = reads(second).some((seen) => seen.includes(before));
  if (step.type !== 'read-write' && !writes(first, before)) return false;
  if (step.type === 'write-read') return isSeen;
  const { after, type } = step;
  if (!writes(second, after)) return false;
  if (hasRegisters) {
    if (type === 'read-write' && !reads(first).some(([value]) => value === before)) return false;
    // Nil is the first version, and a transaction writes after the versions that it has read.
    return !writes(second, before) && (before === undefined || isSeen || 'if ordered');
  }
  if (type === 'read-write') return reads(first).some((seen) => !seen.includes(after));
  // Lists only grow: a read shows the first append, and the second does not stand before it.
  return versions.some(({ key: its, values }) => {
    const at = its === key ? values.findIndex((value) => value === before) : -1;
    return at >= 0 && values.lastIndexOf(after, at) < 0;
  });
}
