import { type Anomaly, refutes, type Step } from './anomaly.ts';
import type { Core } from './core.ts';
import { type Link, shortestCycle, withSessionsJoined } from './cycles.ts';
import { REAL_TIME, SESSION } from './edges.ts';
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
  /** By kinds of edges. */
  readonly #graphs = new Map<number, Parted>();

  constructor(history: TransactionHistory, core: Core, stepOf: (link: Link) => Step) {
    this.#history = history;
    this.#core = core;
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
      this.#add(shortestCycle(graph, component, edges.transactions));
    }
  }

  /** @param fewer - transactions that these kinds of edges already tie into cycles are no news */
  addKinds(suffix: string, kinds: number, fewer?: number): void {
    const tied = fewer === undefined ? undefined : this.#graph(fewer).component;
    for (const pattern of PATTERNS) {
      const { name, knownAs, moves } = pattern;
      if (this.#has(name + suffix, knownAs) || (suffix !== '' && knownAs !== undefined)) continue;
      // Nearly every stale read also lies on cycles with more anti-dependencies.
      const isMilder = name === 'G-nonadjacent' || name === 'G2-item';
      if (suffix !== '' && isMilder && this.#has(`G-single${suffix}`)) continue;
      const used = moves.flat().reduce((all, [its]) => all | its, 0);
      const { graph, component } = this.#graph(knownAs === undefined ? kinds & used : kinds);
      const search = new PatternSearch(graph, component, this.#core.edges.transactions);
      const isWanted = (cycle: readonly Link[]): boolean =>
        tied === undefined
          ? knownAs === undefined || everydayName(this.#steps(cycle)) === knownAs
          : cycle.some(({ from, to }) => tied[from] !== tied[to]);
      this.#add(search.find(pattern, isWanted));
    }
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
    return withSessionsJoined(cycle).map(({ from, to, kind }) =>
      this.#stepOf({ from: rows[from] as number, to: rows[to] as number, kind }),
    );
  }

  #add(cycle: readonly Link[] | undefined): void {
    if (cycle !== undefined) this.found.push(tellCycle(this.#history, this.#steps(cycle)));
  }
}

function parted(graph: Graph): Parted {
  return { graph, component: componentsOf(graph) };
}
