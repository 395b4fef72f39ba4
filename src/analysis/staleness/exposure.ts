import { type EncodedRegisterOperations, READ_KIND } from './effects.ts';
import { READ_GUARANTEES, type ReadGuarantee } from './guarantees.ts';
import type { RegisterAnalysis } from './register.ts';
import { servingNodeIndexOf } from './serving-node.ts';

/**
 * Finds out whether any client has put the read guarantees at risk. If some nodes serve stale reads,
 * a guarantee that only the clients of the other nodes have tested says nothing about the store.
 */
export class GuaranteeExposure {
  readonly #nodes = new Set<number>();
  readonly #staleNodes = new Set<number>();
  /** The nodes that served a read after a write of its session, or after its read of another node. */
  readonly #exposed = { readYourWrites: new Set<number>(), monotonicReads: new Set<number>() };

  /** @param staleRows - the stale reads of the key */
  addKey(
    { table, kind }: Pick<EncodedRegisterOperations, 'table' | 'kind'>,
    predecessors: RegisterAnalysis['predecessors'],
    staleRows: Iterable<number>,
  ): void {
    for (const row of staleRows) this.#staleNodes.add(servingNodeIndexOf(table.columns, row));
    const { readYourWrites: writes, monotonicReads: reads } = predecessors;
    for (let row = 0; row < table.size; row++) {
      if (kind[row] !== READ_KIND) continue;
      const node = servingNodeIndexOf(table.columns, row);
      this.#nodes.add(node);
      if (writes.starts[row] !== writes.starts[row + 1]) this.#exposed.readYourWrites.add(node);
      for (let i = reads.starts[row] as number; i < (reads.starts[row + 1] as number); i++) {
        if (servingNodeIndexOf(table.columns, reads.rows[i] as number) !== node)
          this.#exposed.monotonicReads.add(node);
      }
    }
  }

  listUnexercised(): readonly ReadGuarantee[] {
    if (this.#staleNodes.size === 0 || this.#nodes.size === 1) return [];
    return READ_GUARANTEES.filter((name) => this.#exposed[name].isDisjointFrom(this.#staleNodes));
  }
}
