import { Anomalies, type Anomaly, refutes } from './anomaly.ts';
import { type Core, coreOf } from './core.ts';
import { type Link, shortestCycle } from './cycles.ts';
import { addDependencies } from './dependencies.ts';
import { Edges } from './edges.ts';
import { componentsOf, graphOf, snapshotGraphOf } from './graph.ts';
import type { TransactionHistory } from './history.ts';
import { includes, type Level, LEVELS, RULES } from './levels.ts';
import { type Orders, orderAppends } from './orders.ts';
import type { TransactionError } from './reader.ts';
import { nameOfCycle, sentenceOfStep, stepOf } from './steps.ts';
import { addRealTime } from './time.ts';
import { canOrderUnread } from './unread-orders.ts';

/** What the transactions of a history allow. */
export interface TransactionVerdict {
  /** For each level: whether the history keeps it. Undefined: the search for an order took too long. */
  readonly levels: Readonly<Record<Level, boolean | undefined>>;
  /** The levels that the history keeps, without those that others of them include. */
  readonly strongest: readonly Level[];
  /** What was found, the worst first. */
  readonly anomalies: readonly Anomaly[];
  /** How many transactions were committed, and how many have an unknown outcome or were aborted. */
  readonly committed: number;
  readonly crashed: number;
  readonly aborted: number;
}

export interface TransactionOptions {
  /** The level that matters most. The search for an order of writes works longest on it. */
  readonly wanted?: Level;
  /**
   * Asked now and then during that search; true ends it, and its level stays undecided. Without
   * this function, the search for `wanted` ends after a number of steps that grows with the history.
   */
  readonly isOver?: () => boolean;
}

/**
 * Finds out which isolation levels a history of list transactions keeps. A level counts as broken
 * exactly when its definition is (Adya 1999 and Cerone and Gotsman 2018; see `RULES`).
 *
 * @returns an error where a value was appended twice to a key: nobody knows then what reads saw
 */
export function checkTransactions(
  history: TransactionHistory,
  _options: TransactionOptions = {},
): TransactionVerdict | TransactionError {
  const found = new Anomalies();
  const orders = orderAppends(history, found);
  if ('message' in orders) return orders;
  const edges = new Edges(history.size, 2 * history.key.length + 3 * history.size);
  addDependencies(history, orders, edges, found);
  addRealTime(history, orders.happened, edges);
  const core = coreOf(history, orders, edges);
  const judged = core === undefined ? NO_CYCLES : new Levels(history, orders, core, found).judge();
  const anomalies = [...found.all, ...judged.cycles];
  const levels = levelsOf(anomalies, judged.undecided);
  const kept = LEVELS.filter((level) => levels[level] === true);
  const counts = [0, 0, 0];
  for (const outcome of history.outcome) counts[outcome] = (counts[outcome] ?? 0) + 1;
  const [committed = 0, crashed = 0, aborted = 0] = counts;
  return {
    levels,
    strongest: kept.filter((level) => !kept.some((its) => its !== level && includes(its, level))),
    anomalies: anomalies.toSorted((a, b) => rankOf(a) - rankOf(b)),
    committed,
    crashed,
    aborted,
  };
}

const NO_CYCLES = { cycles: [], undecided: [] } as const;

function rankOf({ refutes }: Anomaly): number {
  return Math.min(...refutes.map((level) => LEVELS.indexOf(level)));
}

function levelsOf(
  anomalies: readonly Anomaly[],
  undecided: readonly Level[],
): Record<Level, boolean | undefined> {
  const isBroken = (level: Level): boolean => anomalies.some((its) => refutes(its, level));
  // What keeps a stronger level keeps this one.
  const isOpen = (level: Level): boolean =>
    undecided.includes(level) &&
    !LEVELS.some((its) => includes(its, level) && !undecided.includes(its) && !isBroken(its));
  const entries = LEVELS.map((level) => [
    level,
    isBroken(level) ? false : isOpen(level) ? undefined : true,
  ]);
  return Object.fromEntries(entries) as Record<Level, boolean | undefined>;
}

/** Looks for a cycle at each level, from the weakest to the strongest. */
class Levels {
  readonly #history: TransactionHistory;
  readonly #orders: Orders;
  readonly #core: Core;
  readonly #found: Anomalies;
  readonly #cycles: Anomaly[] = [];

  constructor(history: TransactionHistory, orders: Orders, core: Core, found: Anomalies) {
    this.#history = history;
    this.#orders = orders;
    this.#core = core;
    this.#found = found;
  }

  judge(): { readonly cycles: readonly Anomaly[]; readonly undecided: readonly Level[] } {
    const undecided: Level[] = [];
    for (const level of LEVELS) {
      // A cycle that breaks a weaker level breaks this one, too.
      if (this.#cycles.some((cycle) => refutes(cycle, level))) continue;
      const cycle = this.#cycleAt(level);
      if (cycle !== undefined) this.#cycles.push(this.#told(level, cycle));
      else if (RULES[level].isOfSnapshots === true && this.#isUnordered(level, undecided)) {
        undecided.push(level);
      }
    }
    return { cycles: this.#cycles, undecided };
  }

  #cycleAt(level: Level): readonly Link[] | undefined {
    const { edges, isOfSnapshots } = RULES[level];
    const core = this.#core.edges;
    const graph = isOfSnapshots === true ? snapshotGraphOf(core, edges) : graphOf(core, edges);
    return shortestCycle(graph, componentsOf(graph), core.transactions);
  }

  /**
   * Appends that nobody read have an order, too, and snapshots forbid some of them.
   *
   * @returns true when the search took too long
   */
  #isUnordered(level: Level, undecided: readonly Level[]): boolean {
    if (undecided.some((weaker) => includes(level, weaker))) return true;
    if (this.#found.all.some((anomaly) => refutes(anomaly, level))) return false;
    const { edges, unread } = this.#core;
    const component = componentsOf(graphOf(edges, RULES[level].edges));
    // Where one transaction cannot reach the other and come back, they can follow each other.
    const groups = unread.flatMap((group) => [
      ...Map.groupBy(group, (its) => component[its] as number).values(),
    ]);
    const open = groups.filter((group) => group.length > 1);
    if (open.length === 0) return false;
    const canBe = canOrderUnread(edges, RULES[level].edges, open);
    if (canBe === false) {
      const rows = [...new Set(open.flat())].map((its) => this.#core.rows[its] as number);
      this.#cycles.push({
        name: 'no-append-order',
        refutes: [level],
        transactions: rows,
        sentences: [
          'these transactions appended to the same keys what nobody read, and whichever was first, ' +
            'one of them did not see what its snapshot held',
        ],
      });
    }
    return canBe === undefined;
  }

  #told(level: Level, cycle: readonly Link[]): Anomaly {
    const rows = cycle.map(({ from }) => this.#core.rows[from] as number);
    const steps = cycle.map(({ from, to, kind }) =>
      stepOf(this.#history, this.#orders, {
        from: this.#core.rows[from] as number,
        to: this.#core.rows[to] as number,
        kind,
      }),
    );
    const nameOf = (row: number): string => `T${rows.indexOf(row) + 1}`;
    const refuted: readonly Level[] =
      // Both forbid it, and neither includes the other.
      level === 'snapshot-isolation' ? ['snapshot-isolation', 'repeatable-read'] : [level];
    return {
      name: nameOfCycle(cycle),
      refutes: refuted,
      transactions: rows,
      sentences: steps.map((step) => sentenceOfStep(this.#history, step, nameOf)),
      cycle: steps,
    };
  }
}
