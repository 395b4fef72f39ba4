import { assertNever } from '../assert.ts';
import type { Anomaly, Step } from './anomaly.ts';
import { describeCrashedWriterCaveat, describeKey } from './describe.ts';
import { CRASHED, type TransactionHistory } from './history.ts';
import { leastSevereCycleClass, textbookAnomalyName, rotateToAntiDependency } from './names.ts';
import { arisesFromRange, levelsRefutedThroughRange } from './ranges.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';
import { classifyMissedWrite, markOrderOfReads } from './visibility/classify.ts';

/** The maximum number of write orders to justify in a report. The verifier replays all of them. */
const EXPLAINED_WRITE_ORDERS_MAX = 8;
/** Descriptions omit the middle of longer cycles. The verifier replays all edges. */
const [EDGES_MAX, REASON_EDGES_MAX] = [200, 12];

type TransactionNamer = (transaction: number) => string;

/** Returns the edges to describe: all of them, or the first and last ones of a long cycle. */
export function selectDescribedEdges(
  cycle: readonly Step[],
  max: number = EDGES_MAX,
): readonly Step[] {
  return cycle.length <= max ? cycle : [...cycle.slice(0, max / 2), ...cycle.slice(-max / 2)];
}

/** Classifies and describes a cycle, together with the cycles that justify its write orders. */
export function* describeCycle(
  history: TransactionHistory,
  steps: readonly Step[],
  meter: WorkMeter,
): Task<Anomaly> {
  const cycle = markOrderOfReads(history, rotateToAntiDependency(steps));
  const numbers = new Map<number, number>();
  const nameOf: TransactionNamer = (row) => {
    if (!numbers.has(row)) numbers.set(row, numbers.size + 1);
    return `T${numbers.get(row)}`;
  };
  const statements = selectDescribedEdges(cycle).map((step) => describeEdge(history, step, nameOf));
  const reasons: string[] = [];
  const cycles = new Set([cycle]);
  const unexplained = new Set<string>();
  let needsRange = false;
  for (const each of cycles) {
    for (const step of each) {
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      needsRange ||= arisesFromRange(history, step);
      if (!('otherwise' in step) || step.otherwise === undefined || cycles.has(step.otherwise))
        continue;
      cycles.add(step.otherwise);
      if (reasons.length === EXPLAINED_WRITE_ORDERS_MAX) {
        unexplained.add(
          `${step.key} ${[step.before ?? 0, step.after].toSorted((a, b) => a - b).join(' ')}`,
        );
        continue;
      }
      const scope = each === cycle ? '' : 'in those alternative orders, ';
      const otherwise = describeCycleInline(history, step.otherwise, nameOf);
      reasons.push(`${scope}${describeWriteOrder(history, step)}: ${otherwise}`);
    }
  }
  if (unexplained.size > 0) {
    const pairs = unexplained.size === 1 ? 'pair' : 'pairs';
    reasons.push(
      `the order of ${unexplained.size} more ${pairs} of writes follows in the same way`,
    );
  }
  const { name, refutes } = yield* leastSevereCycleClass([...cycles], meter);
  const knownAs =
    (yield* leastSevereCycleClass([cycle], meter)).name === name
      ? textbookAnomalyName(cycle)
      : undefined;
  // Read uncommitted allows reads of aborted appends, which are not part of any order.
  const doubtful = name === 'G0' && cycle.find(({ from }) => history.outcome[from] === CRASHED);
  if (doubtful) reasons.push(describeCrashedWriterCaveat(nameOf(doubtful.from)));
  return {
    name,
    knownAs,
    refutes: doubtful
      ? ['read-committed']
      : needsRange
        ? levelsRefutedThroughRange(refutes)
        : refutes,
    transactions: [...numbers.keys()],
    sentences: statements,
    reasons,
    cycle,
    missedWrite: yield* classifyMissedWrite([...cycles], meter),
  };
}

/** Introduces the cycle that the opposite order of two writes would close. */
function describeWriteOrder(
  history: TransactionHistory,
  step: Extract<Step, { readonly after: number }>,
): string {
  const key = describeKey(history, step.key);
  const [before, after] = [step.before ?? 0, step.after].map((value) => history.nameOfValue(value));
  return history.hasRegisters === true
    ? `${before} was written to ${key} before ${after}, because the opposite order creates this cycle`
    : `no transaction read ${before} or ${after} in ${key}. If ${after} was appended first, this cycle arises instead`;
}

function describeCycleInline(
  history: TransactionHistory,
  cycle: readonly Step[],
  nameOf: TransactionNamer,
): string {
  const parts = selectDescribedEdges(cycle, REASON_EDGES_MAX).map((step) => {
    const isForced = 'otherwise' in step && step.otherwise !== undefined;
    return describeEdge(history, step, nameOf) + (isForced ? ', which another cycle forces' : '');
  });
  const omitted = cycle.length - parts.length;
  if (omitted > 0) parts.splice(parts.length / 2, 0, `… ${omitted} more`);
  return parts.join('; ');
}

function describeEdge(history: TransactionHistory, step: Step, nameOf: TransactionNamer): string {
  const { nameOfValue, hasRegisters = false } = history;
  const [from, to] = [nameOf(step.from), nameOf(step.to)];
  const wrote = (value: number): string =>
    `${hasRegisters ? 'wrote' : 'appended'} ${nameOfValue(value)} to`;
  switch (step.type) {
    case 'session':
      return `${from} ended before ${to} began, in the same process`;
    case 'real-time':
      return `${from} ended before ${to} began`;
    case 'write-write':
      return `${from} ${wrote(step.before)} ${describeKey(history, step.key)} before ${to} ${wrote(step.after)} it`;
    case 'write-read':
      return `${from} ${wrote(step.before)} ${describeKey(history, step.key)}, and ${to} read that value`;
    case 'read-write': {
      const seen = step.before === undefined ? 'nil' : nameOfValue(step.before);
      const read = describeKey(history, step.key) + (hasRegisters ? ` as ${seen}` : '');
      const range = arisesFromRange(history, step) ? ' in a range' : '';
      return `${from} read ${read}${range} before ${to} ${wrote(step.after)} it`;
    }
    default:
      return assertNever(step);
  }
}
