import type { Entry, LogPosition, NodeId } from '../../raft/core/types.ts';

/** An entry that some node has appended. */
interface AppendedLogEntry {
  readonly entry: Entry;
  readonly previousTerm: number;
  /** The first node that was seen to append the entry. */
  readonly node: NodeId;
  /** The next entry with the same index and a different term. */
  readonly next: AppendedLogEntry | undefined;
}

/**
 * Every entry that any node ever appended, by index and term. If each has a single content and
 * predecessor, all logs are branches of one tree and a position identifies the entire log up to it.
 * By induction, that is the log matching property (§5.3).
 */
export class AllAppendedEntriesIndex {
  #known: (AppendedLogEntry | undefined)[] = [];

  findEntry({ index, term }: LogPosition): AppendedLogEntry | undefined {
    let known = this.#known[index];
    while (known !== undefined && known.entry.term !== term) known = known.next;
    return known;
  }

  /** Records an entry. Returns the entry previously recorded at its position, if any. */
  recordEntry(node: NodeId, entry: Entry, previousTerm: number): AppendedLogEntry | undefined {
    const known = this.findEntry(entry);
    if (known === undefined) {
      this.#known[entry.index] = { entry, previousTerm, node, next: this.#known[entry.index] };
    }
    return known;
  }

  /** Forgets the node's own entries after `aboveTerm`, which no node has any more. */
  forgetEntriesAfterTerm(node: NodeId, aboveTerm: number): void {
    const prune = (known: AppendedLogEntry | undefined): AppendedLogEntry | undefined => {
      if (known === undefined) return undefined;
      const next = prune(known.next);
      if (known.node === node && known.entry.term > aboveTerm) return next;
      return next === known.next ? known : { ...known, next };
    };
    this.#known = this.#known.map(prune);
  }

  /** Returns whether a log that ends at `last` contains `position`. */
  logContainsPosition(last: LogPosition, position: LogPosition): boolean {
    let { index, term }: { index: number; term: number } = last;
    while (index > position.index) {
      let known = this.#known[index];
      while (known !== undefined && known.entry.term !== term) known = known.next;
      // The entry was compacted or never seen, so its predecessors are unknown.
      if (known === undefined) return true;
      term = known.previousTerm;
      index -= 1;
    }
    return index === position.index && term === position.term;
  }
}
