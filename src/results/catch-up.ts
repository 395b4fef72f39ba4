/** The result of the reads that wait, after the load, until each node is current. */
export interface CatchUpRecord {
  /** The time from the last acknowledged write to the end of these reads. */
  readonly waitedNs: number;
  /** The nodes that still missed a write; '' stands for the unknown server of a redirected read. */
  readonly behind: readonly string[];
  /**
   * True if all nodes may lag, and none has the newest writes. The final reads then cannot show
   * whether those writes are lost.
   */
  readonly isStoreBehind: boolean;
}
