import { NEVER } from '../../../checker/index.ts';
import { MISSING_INDEX, READ_KIND } from './effects.ts';
import { INITIAL_VERSION, type RegisterVersions } from './versions.ts';

/**
 * The versions that took effect, grouped into chains: a write, then the compare-and-set that
 * expected its value, and so on. No other version can come between the versions of a chain.
 */
export interface CasVersionChains {
  /** The versions of all chains, concatenated. */
  readonly order: Int32Array;
  /**
   * The offset of each chain in `order`, plus the end offset. Chains are sorted by first
   * completion.
   */
  readonly starts: Int32Array;
}

/** The invocation and completion ranks of the operations on each version. */
export interface VersionEventRanks {
  readonly writeBegins: Float64Array;
  /** The rank at which each version was confirmed; Infinity if it never was. */
  readonly firstEnds: Float64Array;
  /** The row of each version's last-invoked read; NONE if it has no reads. */
  readonly lastReads: Int32Array;
}

export function computeVersionSpans(versions: RegisterVersions): VersionEventRanks {
  const { table, count, writer, of, kind, confirmedAt } = versions;
  const writeBegins = new Float64Array(count).fill(-Infinity);
  const firstEnds = new Float64Array(count).fill(Infinity);
  const lastReads = new Int32Array(count).fill(MISSING_INDEX);
  // The initial version precedes every event.
  firstEnds[INITIAL_VERSION] = -Infinity;
  for (let version = INITIAL_VERSION + 1; version < count; version++) {
    writeBegins[version] = table.invoke[writer[version] as number] as number;
    if (confirmedAt[version] !== NEVER) firstEnds[version] = confirmedAt[version] as number;
  }
  for (let row = 0; row < table.size; row++) {
    const version = of[row] as number;
    if (version !== MISSING_INDEX && kind[row] === READ_KIND) lastReads[version] = row;
  }
  return { writeBegins, firstEnds, lastReads };
}

/** Builds the chains. Undefined if two mutations replaced the same version or form a cycle. */
export function buildVersionChains(versions: RegisterVersions): CasVersionChains | undefined {
  const { count, from, confirmedAt } = versions;
  const next = new Int32Array(count).fill(MISSING_INDEX);
  const roots: number[] = [];
  let shown = 0;
  for (let version = INITIAL_VERSION; version < count; version++) {
    if (confirmedAt[version] === NEVER) continue;
    shown++;
    const expected = from[version] as number;
    if (expected === MISSING_INDEX) roots.push(version);
    else if (next[expected] === MISSING_INDEX) next[expected] = version;
    else return undefined;
  }
  // The root of a chain is confirmed no later than any other version in the chain.
  roots.sort((a, b) => (confirmedAt[a] as number) - (confirmedAt[b] as number));
  const order = new Int32Array(shown);
  const starts = new Int32Array(roots.length + 1);
  let length = 0;
  for (const [chain, root] of roots.entries()) {
    starts[chain] = length;
    for (let version = root; version !== MISSING_INDEX; version = next[version] as number) {
      order[length++] = version;
    }
  }
  starts[roots.length] = length;
  return length === shown ? { order, starts } : undefined;
}
