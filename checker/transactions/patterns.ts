import type { CycleEdge } from './cycles.ts';
import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE, WRITE_READ, WRITE_WRITE } from './edges.ts';
import type { Graph } from './graph.ts';
import type { CycleClass } from './names.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';

/** A class of cycles, as a finite automaton over their edge kinds. The start state is 0. */
export interface CycleClassAutomaton {
  readonly name: CycleClass;
  readonly knownAs?: string;
  /** The transitions of each state: a bit mask of edge kinds, and the next state. */
  readonly moves: readonly (readonly (readonly [kinds: number, next: number])[])[];
  /** The accepting state, in which the cycle may close. */
  readonly end: number;
}

const WW_OR_TIME_EDGES = WRITE_WRITE | SESSION_EDGE | REAL_TIME_EDGE;
const WW_WR_OR_TIME_EDGES = WW_OR_TIME_EDGES | WRITE_READ;

/** Builds the automaton for the edge kinds `kinds` in order, followed by any number of `more`. */
function edgeSequenceAutomaton(
  kinds: readonly number[],
  more: number = 0,
): Pick<CycleClassAutomaton, 'moves' | 'end'> {
  const end = kinds.length;
  return { moves: [...kinds.map((each, i) => [[each, i + 1] as const]), [[more, end]]], end };
}

export const CYCLE_PATTERNS: readonly CycleClassAutomaton[] = [
  { name: 'G0', ...edgeSequenceAutomaton([WRITE_WRITE], WW_OR_TIME_EDGES) },
  { name: 'G1c', ...edgeSequenceAutomaton([WRITE_READ], WW_WR_OR_TIME_EDGES) },
  { name: 'G-single', knownAs: 'read skew', ...edgeSequenceAutomaton([READ_WRITE, WRITE_READ]) },
  { name: 'G-single', ...edgeSequenceAutomaton([READ_WRITE], WW_WR_OR_TIME_EDGES) },
  {
    name: 'G-nonadjacent',
    knownAs: 'long fork',
    ...edgeSequenceAutomaton([READ_WRITE, WRITE_READ, READ_WRITE, WRITE_READ]),
  },
  {
    name: 'G-nonadjacent',
    moves: [
      [[READ_WRITE, 1]],
      [[WW_WR_OR_TIME_EDGES, 2]],
      [
        [WW_WR_OR_TIME_EDGES, 2],
        [READ_WRITE, 3],
      ],
      [[WW_WR_OR_TIME_EDGES, 4]],
      [
        [WW_WR_OR_TIME_EDGES, 4],
        [READ_WRITE, 3],
      ],
    ],
    end: 4,
  },
  { name: 'G2-item', knownAs: 'write skew', ...edgeSequenceAutomaton([READ_WRITE, READ_WRITE]) },
  {
    name: 'G2-item',
    ...edgeSequenceAutomaton([READ_WRITE, READ_WRITE], WW_WR_OR_TIME_EDGES | READ_WRITE),
  },
];

/** Most cycles are short, so the first round follows only this many paths from each transaction. */
const FIRST_ROUND_PATHS_MAX = 100;
/** The edge limit of the first round: per start node, and in total. */
const [EDGES_PER_SUSPECT, NEARBY_EDGES_MAX] = [1000, 5_000_000];
/** The edge limit of the second round, which follows all paths from the start nodes. */
const SECOND_ROUND_EDGES_MAX = 100_000;
/** Limits all work of a round, including edges that leave the component and rejected cycles. */
const SEARCH_ROUND_STEPS_MAX = 100_000_000;

export interface CyclePatternQuery {
  readonly pattern: CycleClassAutomaton;
  /** The transactions from which to search first. */
  readonly suspects: readonly number[];
  /** The anti-dependencies that the cycle must not use, from reader to writer. */
  readonly avoided: ReadonlyMap<number, number>;
  readonly isWanted: (cycle: readonly CycleEdge[]) => Task<boolean>;
}

interface SearchPathNode {
  readonly node: number;
  readonly state: number;
  /** The kind of the path's last edge. */
  readonly kind: number;
  readonly before: SearchPathNode | undefined;
}

/**
 * Searches for a simple cycle that matches a pattern. The problem is NP-hard in general, so the
 * search may miss a cycle. It only supplies examples, and no verdict depends on it.
 */
export class CyclePatternSearch {
  readonly #graph: Graph;
  readonly #component: Int32Array;
  readonly #transactions: number;
  readonly #meter: WorkMeter;
  #edgesExamined = 0;

  /** @param transactions - the number of transaction nodes, which have the lowest numbers */
  constructor(graph: Graph, component: Int32Array, transactions: number, meter: WorkMeter) {
    this.#meter = meter;
    this.#graph = graph;
    this.#component = component;
    this.#transactions = transactions;
  }

  *findMatchingCycle(query: CyclePatternQuery): Task<readonly CycleEdge[] | undefined> {
    const { pattern, suspects } = query;
    const nearby = Math.min(NEARBY_EDGES_MAX, EDGES_PER_SUSPECT * suspects.length);
    const all = suspects.length + this.#transactions;
    const rounds = [
      { starts: all, pathsMax: FIRST_ROUND_PATHS_MAX, edgesMax: nearby },
      { starts: suspects.length, pathsMax: Infinity, edgesMax: SECOND_ROUND_EDGES_MAX },
    ];
    for (const { starts, pathsMax, edgesMax } of rounds) {
      const seenFrom = new Int32Array(this.#graph.size * pattern.moves.length).fill(-1);
      if (this.#meter.chargeSteps(seenFrom.length)) yield;
      const stepsMax = this.#meter.steps + SEARCH_ROUND_STEPS_MAX;
      const round = { ...query, pathsMax, edgesMax, stepsMax, seenFrom };
      this.#edgesExamined = 0;
      for (let i = 0; i < starts && !this.#isRoundBudgetSpent(round); i++) {
        const start = i < suspects.length ? (suspects[i] as number) : i - suspects.length;
        const cycle = yield* this.#searchFromNode(start, round);
        if (cycle !== undefined) return cycle;
      }
    }
    return undefined;
  }

  #isRoundBudgetSpent({ edgesMax, stepsMax }: BoundedCycleQuery): boolean {
    return this.#edgesExamined >= edgesMax || this.#meter.steps >= stepsMax;
  }

  *#searchFromNode(
    start: number,
    round: BoundedCycleQuery,
  ): Task<readonly CycleEdge[] | undefined> {
    const paths: SearchPathNode[] = [{ node: start, state: 0, kind: 0, before: undefined }];
    for (let i = 0; i < paths.length && i < round.pathsMax; i++) {
      if (this.#isRoundBudgetSpent(round)) break;
      const examinedBefore = this.#edgesExamined;
      const closed = this.#extendPathByOneEdge(paths, paths[i] as SearchPathNode, round);
      if (this.#meter.chargeSteps(HEAVY_STEP_COST + this.#edgesExamined - examinedBefore)) yield;
      if (closed === undefined) continue;
      for (const path of closed) {
        const cycle = this.#pathToCycleEdges(path);
        if (yield* round.isWanted(cycle)) return cycle;
      }
    }
    return undefined;
  }

  /** Adds the paths that extend `before` by one edge. Returns those that close a cycle. */
  #extendPathByOneEdge(
    paths: SearchPathNode[],
    before: SearchPathNode,
    round: BoundedCycleQuery,
  ): readonly SearchPathNode[] | undefined {
    const { pattern, avoided, edgesMax, seenFrom } = round;
    const { begin, to, kind: kinds } = this.#graph;
    const start = (paths[0] as SearchPathNode).node;
    const first = begin[before.node] as number;
    const end = begin[before.node + 1] as number;
    this.#meter.steps += end - first;
    let closed: SearchPathNode[] | undefined;
    for (let edge = first; edge < end && this.#edgesExamined < edgesMax; edge++) {
      const node = to[edge] as number;
      if (this.#component[node] !== this.#component[start]) continue;
      this.#edgesExamined++;
      const kind = kinds[edge] as number;
      if (kind === READ_WRITE && avoided.get(before.node) === node) continue;
      // An edge that leaves a junction continues the edge that entered it.
      const state =
        before.node < this.#transactions
          ? nextAutomatonState(pattern, before.state, kind)
          : before.state;
      if (node === start && state === pattern.end && closed?.at(-1)?.kind !== kind) {
        (closed ??= []).push({ node, state, kind, before });
      }
      const at = node * pattern.moves.length + state;
      if (state < 0 || seenFrom[at] === start || this.#pathVisitsNode(before, node)) continue;
      seenFrom[at] = start;
      paths.push({ node, state, kind, before });
    }
    return closed;
  }

  #pathVisitsNode(path: SearchPathNode, node: number): boolean {
    if (node >= this.#transactions) return false;
    for (let each: SearchPathNode | undefined = path; each !== undefined; each = each.before) {
      this.#edgesExamined++;
      if (each.node === node) return true;
    }
    return false;
  }

  #pathToCycleEdges(path: SearchPathNode): readonly CycleEdge[] {
    const links: CycleEdge[] = [];
    let to = path.node;
    for (let each = path; each.before !== undefined; each = each.before) {
      const from = each.before.node;
      if (from >= this.#transactions) continue;
      links.push({ from, to, kind: each.kind });
      to = from;
    }
    return links.toReversed();
  }
}

interface BoundedCycleQuery extends CyclePatternQuery {
  readonly pathsMax: number;
  readonly edgesMax: number;
  readonly stepsMax: number;
  /** For each node and automaton state: the last start node from which it was reached. */
  readonly seenFrom: Int32Array;
}

/** Returns the next automaton state, or -1 if the pattern allows no such edge in this state. */
function nextAutomatonState({ moves }: CycleClassAutomaton, state: number, kind: number): number {
  for (const each of moves[state] ?? []) if ((each[0] & kind) !== 0) return each[1];
  return -1;
}
