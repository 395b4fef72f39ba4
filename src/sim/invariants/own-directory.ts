import type { NodeId } from '../../raft/core/types.ts';
import type { EnvironmentEvent } from '../observer.ts';
import type { ReportViolation } from './report.ts';

/** Tracks the nodes that currently have a copy of another node's directory. */
export class CopiedDirectories {
  readonly #nodes = new Set<NodeId>();

  happened({ kind, node }: EnvironmentEvent): void {
    if (node === undefined) return;
    if (kind === 'directory-copied') this.#nodes.add(node);
    if (kind === 'directory-given-back') this.#nodes.delete(node);
  }

  has(node: NodeId): boolean {
    return this.#nodes.has(node);
  }

  /** Checks that a starting node is on its own directory (Raft, Figure 2: persistent state). */
  started(report: ReportViolation, node: NodeId): void {
    if (!this.#nodes.has(node)) return;
    report('own-directory', [node], `${node} started on a copy of another node's directory`);
  }
}
