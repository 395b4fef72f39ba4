import { NEVER } from '../../../checker/index.ts';
import { NONE, READ } from './effects.ts';
import { INITIAL, type Versions } from './versions.ts';

/**
 * The versions that took effect, in chains: a write, then the compare-and-set that found its value, and so on. Nothing
 * comes between the versions of a chain.
 */
export interface Chains {
  /** Versions, chain after chain. */
  readonly order: Int32Array;
  /** Where each chain begins in `order`, and where the last one ends. By the first completion in each. */
  readonly starts: Int32Array;
}

/** When the operations on each version began and ended, as ranks. */
export interface Spans {
  readonly writeBegins: Float64Array;
  /** When it showed; Infinity if it never did. */
  readonly firstEnds: Float64Array;
  /** The row of the read that was invoked last; NONE if it has no reads. */
  readonly lastReads: Int32Array;
}

export function spansOf({ table, count, writer, of, kind, shownAt }: Versions): Spans {
  const writeBegins = new Float64Array(count).fill(-Infinity);
  const firstEnds = new Float64Array(count).fill(Infinity);
  const lastReads = new Int32Array(count).fill(NONE);
  // It was there before everything.
  firstEnds[INITIAL] = -Infinity;
  for (let version = INITIAL + 1; version < count; version++) {
    writeBegins[version] = table.invoke[writer[version] as number] as number;
    if (shownAt[version] !== NEVER) firstEnds[version] = shownAt[version] as number;
  }
  for (let row = 0; row < table.size; row++) {
    const version = of[row] as number;
    if (version !== NONE && kind[row] === READ) lastReads[version] = row;
  }
  return { writeBegins, firstEnds, lastReads };
}

/** @returns undefined when the mutations contradict one another: two found one version, or they go round in a circle */
export function chainsOf(versions: Versions): Chains | undefined {
  const { count, from, shownAt } = versions;
  const next = new Int32Array(count).fill(NONE);
  const roots: number[] = [];
  let shown = 0;
  for (let version = INITIAL; version < count; version++) {
    if (shownAt[version] === NEVER) continue;
    shown++;
    const expected = from[version] as number;
    if (expected === NONE) roots.push(version);
    else if (next[expected] === NONE) next[expected] = version;
    else return undefined;
  }
  // A chain shows no later than any of its versions.
  roots.sort((a, b) => (shownAt[a] as number) - (shownAt[b] as number));
  const order = new Int32Array(shown);
  const starts = new Int32Array(roots.length + 1);
  let length = 0;
  for (const [chain, root] of roots.entries()) {
    starts[chain] = length;
    for (let version = root; version !== NONE; version = next[version] as number) {
      order[length++] = version;
    }
  }
  starts[roots.length] = length;
  return length === shown ? { order, starts } : undefined;
}
