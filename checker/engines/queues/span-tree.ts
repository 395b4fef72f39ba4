import { NONE } from '../numbering.ts';

/**
 * A set of spans from which those that cover a given point can be taken one by one, in O(log n)
 * each. A span from b to e covers the points from b to e-1. At most one span begins at each point.
 */
export class SpanTree {
  readonly #leaves: number;
  /** For each node: the latest end of a span below it; 0 when none is left. */
  readonly #latest: Int32Array;

  /** @param ends - for each point the end of the span that begins there; 0 when none does */
  constructor(ends: Int32Array) {
    let leaves = 2;
    // With more leaves than points, the loop in `takeCovering` never starts beyond the last one.
    while (leaves <= ends.length) leaves *= 2;
    this.#leaves = leaves;
    this.#latest = new Int32Array(2 * leaves);
    this.#latest.set(ends, leaves);
    for (let node = leaves - 1; node > 0; node--) this.#renew(node);
  }

  /** Removes a span that covers the point. @returns where it begins; -1 when there is none */
  takeCovering(point: number): number {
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
      for (let above = found >>> 1; above > 0; above >>>= 1) this.#renew(above);
      return found - this.#leaves;
    }
    return NONE;
  }

  #renew(node: number): void {
    const latest = this.#latest;
    const left = latest[2 * node] as number;
    const right = latest[2 * node + 1] as number;
    latest[node] = left > right ? left : right;
  }
}
