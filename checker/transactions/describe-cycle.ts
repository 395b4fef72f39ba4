import { assertNever } from '../assert.ts';
import type { Anomaly, Step } from './anomaly.ts';
import { describeDoubt } from './describe.ts';
import { CRASHED, type TransactionHistory } from './history.ts';
import { classify, everydayName, fromMissed } from './names.ts';
import type { Meter, Task } from './task.ts';

/** So many orders of writes are explained. The verifier replays all of them. */
const REASONS_MAX = 8;
/** Descriptions omit the middle of longer cycles. The verifier replays all edges. */
const [EDGES_MAX, REASON_EDGES_MAX] = [200, 12];

type NameOf = (transaction: number) => string;

/** The edges of a cycle that have a sentence: all of them, or the first and the last ones. */
export function describedEdges(cycle: readonly Step[], max: number = EDGES_MAX): readonly Step[] {
  return cycle.length <= max ? cycle : [...cycle.slice(0, max / 2), ...cycle.slice(-max / 2)];
}

/** Names a cycle and describes it, together with the cycles that prove its orders of writes. */
export function* describeCycle(
  history: TransactionHistory,
  steps: readonly Step[],
  meter: Meter,
): Task<Anomaly> {
  const cycle = fromMissed(steps);
  const numbers = new Map<number, number>();
  const nameOf: NameOf = (row) => {
    if (!numbers.has(row)) numbers.set(row, numbers.size + 1);
    return `T${numbers.get(row)}`;
  };
  const sentences = describedEdges(cycle).map((step) => sentenceOf(history, step, nameOf));
  const reasons: string[] = [];
  const cycles = new Set([cycle]);
  for (const each of cycles) {
    for (const step of each) {
      if (meter.spend(2)) yield;
      if (!('otherwise' in step) || step.otherwise === undefined || cycles.has(step.otherwise))
        continue;
      cycles.add(step.otherwise);
      if (reasons.length === REASONS_MAX) continue;
      const [before, after] = [step.before ?? 0, step.after].map(history.nameOfValue);
      const claim = `${history.nameOfKey(step.key)} was ${before} before it was ${after}`;
      const scope = each === cycle ? '' : 'within those cases, ';
      const otherwise = describeInline(history, step.otherwise, nameOf);
      reasons.push(`${scope}${claim}, or else this is a cycle: ${otherwise}`);
    }
  }
  const more = cycles.size - 1 - reasons.length;
  if (more > 0) reasons.push(`the order of ${more} more pairs of writes follows in the same way`);
  const { name, refutes } = yield* classify([...cycles], meter);
  const knownAs = (yield* classify([cycle], meter)).name === name ? everydayName(cycle) : undefined;
  // Read uncommitted allows reads of aborted appends, and those are no part of any order.
  const doubtful = name === 'G0' && cycle.find(({ from }) => history.outcome[from] === CRASHED);
  if (doubtful) reasons.push(describeDoubt(nameOf(doubtful.from)));
  return {
    name,
    knownAs,
    refutes: doubtful ? ['read-committed'] : refutes,
    transactions: [...numbers.keys()],
    sentences,
    reasons,
    cycle,
  };
}

function describeInline(
  history: TransactionHistory,
  cycle: readonly Step[],
  nameOf: NameOf,
): string {
  const parts = describedEdges(cycle, REASON_EDGES_MAX).map((step) =>
    sentenceOf(history, step, nameOf),
  );
  const omitted = cycle.length - parts.length;
  if (omitted > 0) parts.splice(parts.length / 2, 0, `… ${omitted} more`);
  return parts.join('; ');
}

function sentenceOf(history: TransactionHistory, step: Step, nameOf: NameOf): string {
  const { nameOfKey, nameOfValue, hasRegisters = false } = history;
  const [from, to] = [nameOf(step.from), nameOf(step.to)];
  const wrote = (value: number): string =>
    `${hasRegisters ? 'wrote' : 'appended'} ${nameOfValue(value)} to`;
  switch (step.type) {
    case 'session':
      return `${from} ended before ${to} began, in the same process`;
    case 'real-time':
      return `${from} ended before ${to} began`;
    case 'write-write':
      return `${from} ${wrote(step.before)} ${nameOfKey(step.key)} before ${to} ${wrote(step.after)} it`;
    case 'write-read':
      return `${from} ${wrote(step.before)} ${nameOfKey(step.key)}, and ${to} read that`;
    case 'read-write': {
      const seen = step.before === undefined ? 'nil' : nameOfValue(step.before);
      const read = nameOfKey(step.key) + (hasRegisters ? ` as ${seen}` : '');
      return `${from} read ${read} before ${to} ${wrote(step.after)} it`;
    }
    default:
      return assertNever(step);
  }
}
