import type { Entry, LogPosition, NodeId } from '../../raft/core/types.ts';

/** The committed entries by index, as seen at the node that committed each one first. */
export class CommittedEntries {
  readonly #entries: (Entry | undefined)[] = [undefined];
  readonly #nodes: (NodeId | undefined)[] = [undefined];

  get lastIndex(): number {
    return this.#entries.length - 1;
  }

  at(index: number): Entry | undefined {
    return this.#entries[index];
  }

  /** Returns the node that first committed the entry. */
  by(index: number): NodeId | undefined {
    return this.#nodes[index];
  }

  /** Records a commit. Returns the entry previously committed at this index, if any. */
  add(node: NodeId, entry: Entry): LogPosition | undefined {
    const before = this.#entries[entry.index];
    if (before !== undefined) return before;
    // Indexes may be skipped after a snapshot that was not taken in this run.
    while (this.#entries.length < entry.index) {
      this.#entries.push(undefined);
      this.#nodes.push(undefined);
    }
    this.#entries[entry.index] = entry;
    this.#nodes[entry.index] = node;
    return undefined;
  }
}
