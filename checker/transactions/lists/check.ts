import { Anomalies, type Anomaly } from '../anomaly.ts';
import { type Core, coreOf } from '../core.ts';
import { Edges } from '../edges.ts';
import { findCycles } from '../find-cycles.ts';
import type { TransactionHistory } from '../history.ts';
import { type Level, LEVELS, RULES } from '../levels.ts';
import type { TransactionError } from '../reader.ts';
import {
  cyclesOf,
  type Findings,
  searchLevels,
  type TransactionOptions,
} from '../search/levels.ts';
import type { Cycle, Write } from '../search/problem.ts';
import { addRealTime, addSessions } from '../time.ts';
import { addDependencies } from './dependencies.ts';
import { orderAppends, type Orders } from './orders.ts';
import { stepOf } from './steps.ts';

/** Judges transactions on lists. Reads show the order of all appends but those that nobody read. */
export function checkLists(
  history: TransactionHistory,
  options: TransactionOptions,
): Findings | TransactionError {
  const found = new Anomalies();
  const orders = orderAppends(history, found);
  if ('message' in orders) return orders;
  const edges = new Edges(history.size, 2 * history.key.length + 4 * history.size);
  addDependencies(history, orders, edges, found);
  addSessions(history, orders.happened, edges);
  addRealTime(history, orders.happened, edges);
  const core = coreOf(edges);
  if (core === undefined) return { anomalies: found.all, undecided: [] };
  const known = [
    ...found.all,
    ...findCycles(history, core, (link) => stepOf(history, orders, link)),
  ];
  const groups = unreadIn(core, history, orders);
  if (groups.length === 0) return { anomalies: known, undecided: [] };
  const invoke = Int32Array.from(core.rows, (row) => history.invoke[row] as number);
  const complete = Int32Array.from(core.rows, (row) => history.complete[row] as number);
  // Any serial order also orders the unread appends. But with snapshots they must not overlap.
  const levels = LEVELS.filter((level) => RULES[level].isOfSnapshots);
  return searchLevels(
    { edges: core.edges, groups, invoke, complete },
    { ...options, levels, known, tell: ([proof = []], level) => [unordered(core, proof, level)] },
  );
}

/** The unread appends of the core's transactions, for each key that has several. */
function unreadIn(
  { numbers }: Core,
  { appended, detail }: TransactionHistory,
  { owner, unread }: Orders,
): readonly (readonly Write[])[] {
  const groups: Write[][] = [];
  for (const [key, rows] of unread) {
    const last = new Map<number, Write>();
    for (const row of rows) {
      const writer = numbers[owner[row] as number] as number;
      const value = appended[detail[row] as number] as number;
      if (writer >= 0) last.set(writer, { key, value, writer, readers: [] });
    }
    if (last.size > 1) groups.push([...last.values()]);
  }
  return groups;
}

function unordered({ rows }: Core, proof: Cycle, level: Level): Anomaly {
  const involved = [...cyclesOf(proof)].flat().map(({ from }) => rows[from] as number);
  return {
    name: 'no-append-order',
    refutes: [level],
    transactions: [...new Set(involved)],
    sentences: [
      'nobody read some appends of these transactions, and in every order of those appends ' +
        'one transaction misses something that its snapshot must hold',
    ],
  };
}
