import { assert } from '../../assert.ts';
import { Anomalies, type Anomaly, refutes } from '../anomaly.ts';
import { coreOf } from '../core.ts';
import { Edges } from '../edges.ts';
import { findCycles } from '../find-cycles.ts';
import type { TransactionHistory } from '../history.ts';
import { includes, LEVELS } from '../levels.ts';
import type { TransactionError } from '../reader.ts';
import { Budget } from '../search/budget.ts';
import { type Findings, searchLevels, type TransactionOptions } from '../search/levels.ts';
import { orderWrites } from '../search/order-writes.ts';
import type { Cycle } from '../search/problem.ts';
import { addRealTime, addSessions } from '../time.ts';
import { addDependencies } from './dependencies.ts';
import { examplesOf } from './examples.ts';
import { replays } from './replay.ts';
import { stepOf } from './steps.ts';

/** When one of these levels is refuted without a search, a short one looks for its usual anomaly. */
const USUAL = [
  ['snapshot-isolation', 'read skew'],
  ['serializable', 'write skew'],
] as const;
const USUAL_STEPS_MAX = 5_000_000;

/** Judges transactions on registers. A level is kept when some order of the writes keeps it. */
export function checkRegisters(
  history: TransactionHistory,
  options: TransactionOptions,
): Findings | TransactionError {
  const found = new Anomalies();
  const edges = new Edges(history.size, history.key.length + 4 * history.size);
  const observed = addDependencies(history, edges, found);
  if ('message' in observed) return observed;
  const { happened, groups } = observed;
  addSessions(history, happened, edges);
  addRealTime(history, happened, edges);
  const core = coreOf(edges);
  const cycles =
    core === undefined ? [] : findCycles(history, core, (link) => stepOf(history, link));
  const known = [...found.all, ...cycles];
  const problem = { edges, groups, invoke: history.invoke, complete: history.complete };
  const tell = (proofs: readonly Cycle[]): readonly Anomaly[] => examplesOf(history, proofs);
  const { anomalies, undecided } = searchLevels(problem, {
    ...options,
    // Up to read committed, any order will do in which each write comes before its readers.
    levels: LEVELS.filter((level) => !includes('read-committed', level)),
    known,
    tell,
    onFound: (schedule, level) =>
      assert(replays(history, happened, schedule), `the order for ${level} explains every read`),
  });
  const usual = USUAL.flatMap(([level, name]) => {
    const isRefuted = anomalies.some((its) => refutes(its, level));
    if (!isRefuted || anomalies.some(({ knownAs }) => knownAs === name)) return [];
    const ordered = orderWrites(problem, level, new Budget(USUAL_STEPS_MAX, options.isOver));
    return ordered.type === 'refuted'
      ? tell(ordered.cycles).filter(({ knownAs }) => knownAs !== undefined)
      : [];
  });
  return { anomalies: [...anomalies, ...usual], undecided };
}
