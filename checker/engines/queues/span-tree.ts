import { NONE } from '../numbering.ts';

/**
 * A set of intervals [begin, end) that removes an interval covering a given point in O(log n). At
 * most one interval begins at each point.
 */
export class IntervalTree {
  readonly #leaves: number;
  /** The latest end of an interval in each node's subtree, or 0 if the subtree is empty. */
  readonly #latest: Int32Array;

  /** @param ends - the end of the interval that begins at each point, or 0 if there is none */
  constructor(ends: Int32Array) {
    let leaves = 2;
    // With more leaves than points, `removeIntervalCovering` never starts past the last leaf.
    while (leaves <= ends.length) leaves *= 2;
    this.#leaves = leaves;
    this.#latest = new Int32Array(2 * leaves);
    this.#latest.set(ends, leaves);
    for (let node = leaves - 1; node > 0; node--) this.#updateNode(node);
  }

  /** Removes an interval that covers the point. Returns its start, or -1 if there is none. */
  removeIntervalCovering(point: number): number {
    const latest = this.#latest;
    // Visit the subtrees that together make up the leaves from 0 to the point.
    for (let node = point + 1 + this.#leaves; node > 1; node >>>= 1) {
      if ((node & 1) === 0 || (latest[node - 1] as number) <= point) continue;
      let found = node - 1;
      while (found < this.#leaves) {
        found *= 2;
        if ((latest[found] as number) <= point) found++;
      }
      latest[found] = 0;
      for (let above = found >>> 1; above > 0 && this.#updateNode(above);) above >>>= 1;
      return found - this.#leaves;
    }
    return NONE;
  }

  /** Recomputes an inner node. Returns whether it changed. */
  #updateNode(node: number): boolean {
    const latest = this.#latest;
    const before = latest[node] as number;
    const left = latest[2 * node] as number;
    const right = latest[2 * node + 1] as number;
    latest[node] = left > right ? left : right;
    return latest[node] !== before;
  }
}
