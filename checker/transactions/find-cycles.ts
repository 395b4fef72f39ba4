import { type Anomaly, refutes, type Step } from './anomaly.ts';
import { type Core, suspectsOf } from './core.ts';
import { type Link, shortestCycle, withSessionsJoined } from './cycles.ts';
import { READ_WRITE, REAL_TIME, SESSION } from './edges.ts';
import { componentsOf, type Graph, graphOf, snapshotGraphOf } from './graph.ts';
import type { TransactionHistory } from './history.ts';
import { LEVELS, RULES } from './levels.ts';
import { everydayName } from './names.ts';
import { PATTERNS, PatternSearch } from './patterns.ts';
import { tellCycle } from './tell-cycle.ts';

/**
 * Finds a shortest cycle for each level that the edges break, and then an example of each further
 * kind of cycle.
 *
 * @param stepOf - finds the operations behind an edge between two rows of the history
 */
export function findCycles(
  history: TransactionHistory,
  core: Core,
  stepOf: (link: Link) => Step,
): readonly Anomaly[] {
  const cycles = new Cycles(history, core, stepOf);
  cycles.addForLevels();
  const { edges } = RULES.serializable;
  cycles.addKinds('', edges);
  cycles.addKinds('-process', edges | SESSION, edges);
  cycles.addKinds('-realtime', edges | SESSION | REAL_TIME, edges | SESSION);
  return cycles.found;
}

interface Parted {
  readonly graph: Graph;
  readonly component: Int32Array;
}

class Cycles {
  readonly found: Anomaly[] = [];
  readonly #history: TransactionHistory;
  readonly #core: Core;
  readonly #stepOf: (link: Link) => Step;
  readonly #suspects: readonly number[];
  /** The anti-dependencies of the cycles found so far, from reader to writer. */
  readonly #missed = new Map<number, number>();
  /** By kinds of edges. */
  readonly #graphs = new Map<number, Parted>();

  constructor(history: TransactionHistory, core: Core, stepOf: (link: Link) => Step) {
    this.#history = history;
    this.#core = core;
    this.#suspects = suspectsOf(core, history);
    this.#stepOf = stepOf;
  }

  /** This search is complete: it finds a cycle for a level whenever there is one. */
  addForLevels(): void {
    const { edges } = this.#core;
    for (const level of LEVELS) {
      // A cycle that breaks a weaker level breaks this one, too.
      if (this.found.some((cycle) => refutes(cycle, level))) continue;
      const { edges: kinds, isOfSnapshots = false } = RULES[level];
      const { graph, component } = isOfSnapshots
        ? parted(snapshotGraphOf(edges, kinds))
        : this.#graph(kinds);
      this.#add(shortestCycle(graph, component, edges.transactions, this.#suspects));
    }
  }

  /** @param fewer - the kinds of edges of the call before; a new cycle needs one beyond them */
  addKinds(suffix: string, kinds: number, fewer?: number): void {
    const flow = this.#graph(RULES['strict-serializable'].edges & ~READ_WRITE).component;
    // Without a cycle, each node is a component of its own.
    const hasFlowCycle = !flow.includes(flow.length - 1);
    for (const pattern of PATTERNS) {
      const { name, knownAs, moves } = pattern;
      if (this.#has(name + suffix, knownAs) || (suffix !== '' && knownAs !== undefined)) continue;
      // Nearly every stale read also lies on cycles with more anti-dependencies.
      const isMilder = name === 'G-nonadjacent' || name === 'G2-item';
      if (suffix !== '' && isMilder && this.#has(`G-single${suffix}`)) continue;
      const avoided = isMilder && knownAs === undefined ? this.#missed : new Map<number, number>();
      const used = moves.flat().reduce((all, [its]) => all | its, 0);
      const isOfFlow = (used & READ_WRITE) === 0;
      if (isOfFlow && !hasFlowCycle) continue;
      const { graph, component } = this.#graph(isOfFlow ? kinds & used : kinds);
      const search = new PatternSearch(graph, component, this.#core.edges.transactions);
      const isWanted = (cycle: readonly Link[]): boolean =>
        fewer === undefined
          ? knownAs === undefined || everydayName(this.#steps(cycle)) === knownAs
          : this.#isNews(name, cycle, fewer);
      this.#add(search.find({ pattern, suspects: this.#suspects, avoided, isWanted }));
    }
  }

  /** False for a cycle of a known class among transactions that fewer edges already tie together. */
  #isNews(name: string, cycle: readonly Link[], fewer: number): boolean {
    if (cycle.every(({ kind }) => (kind & fewer) !== 0)) return false;
    if (!this.#has(name)) return true;
    const { component } = this.#graph(fewer);
    return cycle.some(({ from, to }) => component[from] !== component[to]);
  }

  #has(name: string, knownAs?: string): boolean {
    return this.found.some(
      (its) => its.name === name && (knownAs === undefined || its.knownAs === knownAs),
    );
  }

  #graph(kinds: number): Parted {
    const known = this.#graphs.get(kinds) ?? parted(graphOf(this.#core.edges, kinds));
    this.#graphs.set(kinds, known);
    return known;
  }

  #steps(cycle: readonly Link[]): readonly Step[] {
    const { rows } = this.#core;
    const links = withSessionsJoined(cycle);
    // The earliest transaction comes first, wherever the search began.
    const first = links.reduce(
      (best, { from }, i) => (from < (links[best] as Link).from ? i : best),
      0,
    );
    return [...links.slice(first), ...links.slice(0, first)].map(({ from, to, kind }) =>
      this.#stepOf({ from: rows[from] as number, to: rows[to] as number, kind }),
    );
  }

  #add(cycle: readonly Link[] | undefined): void {
    if (cycle === undefined) return;
    for (const { from, to, kind } of cycle) if (kind === READ_WRITE) this.#missed.set(from, to);
    this.found.push(tellCycle(this.#history, this.#steps(cycle)));
  }
}

function parted(graph: Graph): Parted {
  return { graph, component: componentsOf(graph) };
}
