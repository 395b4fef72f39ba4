import { type Anomaly, refutes } from '../anomaly.ts';
import { includes, type Level } from '../levels.ts';
import { Budget } from './budget.ts';
import { orderWrites } from './order-writes.ts';
import type { Cycle, Problem } from './problem.ts';
import type { Schedule } from './schedule.ts';

export interface TransactionOptions {
  /** The level that matters most. The search for an order of writes works longest on it. */
  readonly wanted?: Level;
  /**
   * Asked now and then during that search; true ends it, and its level stays undecided. Without
   * this function, the search for `wanted` ends after a number of steps that grows with the history.
   */
  readonly isOver?: () => boolean;
}

/** A level is kept unless an anomaly refutes it or it is undecided. */
export interface Findings {
  readonly anomalies: readonly Anomaly[];
  readonly undecided: readonly Level[];
}

interface Task extends TransactionOptions {
  /** The levels that depend on the order of writes, the weakest first. */
  readonly levels: readonly Level[];
  /** What was found without a search, including a cycle of known edges for each level that has one. */
  readonly known: readonly Anomaly[];
  readonly tell: (proofs: readonly Cycle[], level: Level) => readonly Anomaly[];
  readonly onFound?: (schedule: Schedule, level: Level) => void;
}

const STEPS_MIN = 20_000_000;
const STEPS_PER_TRANSACTION = 2000;
/** The wanted level gets so many times the steps of the others. */
const WANTED_FACTOR = 10;

/** Decides levels from the strongest down: real time makes the strongest the easiest. */
export function searchLevels(problem: Problem, task: Task): Findings {
  const { levels, wanted, isOver } = task;
  const anomalies = [...task.known];
  const kept: Level[] = [];
  const isOpen = (level: Level): boolean =>
    !kept.some((its) => includes(its, level)) && !anomalies.some((its) => refutes(its, level));
  const search = (level: Level, stepsMax: number): void => {
    if (!isOpen(level)) return;
    const ordered = orderWrites(problem, level, new Budget(stepsMax, isOver));
    if (ordered.type === 'refuted') anomalies.push(...task.tell(ordered.cycles, level));
    if (ordered.type !== 'found') return;
    task.onFound?.(ordered.schedule, level);
    // Nothing is read by a predicate, so these two levels are the same.
    kept.push(level === 'repeatable-read' ? 'serializable' : level);
  };
  const steps = STEPS_MIN + STEPS_PER_TRANSACTION * problem.edges.transactions;
  for (const level of levels.toReversed()) if (level !== 'repeatable-read') search(level, steps);
  if (wanted !== undefined && levels.includes(wanted)) {
    search(wanted, isOver === undefined ? WANTED_FACTOR * steps : Infinity);
  }
  return { anomalies, undecided: levels.filter(isOpen) };
}

/** The cycle of a proof, and all cycles that it rests on. */
export function cyclesOf(proof: Cycle): ReadonlySet<Cycle> {
  const all = new Set([proof]);
  for (const cycle of all) {
    for (const { claim } of cycle) if (claim?.otherwise !== undefined) all.add(claim.otherwise);
  }
  return all;
}
