/** Numbers a stream's leaders in the order observed, because NATS does not expose Raft terms. */
export class InferredTerms {
  readonly #byLeader = new Map<string, number>();
  readonly #byServer = new Map<string, number>();
  #highest = 0;

  /**
   * Returns the term of the leader that a server reports. A deposed leader retains its term while
   * it is partitioned, and gets a new one when a server that knew a later leader reports it again.
   */
  observe({ server, leader }: { readonly server: string; readonly leader: string }): number {
    const known = this.#byLeader.get(leader);
    const isNew = known === undefined || known < (this.#byServer.get(server) ?? 0);
    const term = isNew ? ++this.#highest : known;
    this.#byLeader.set(leader, term);
    this.#byServer.set(server, term);
    return term;
  }
}
