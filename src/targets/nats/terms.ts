/** Numbers the leaders of a stream in the order in which they are seen. NATS tells clients no Raft term. */
export class Terms {
  readonly #byLeader = new Map<string, number>();
  readonly #byServer = new Map<string, number>();
  #highest = 0;

  /**
   * The term of the leader that a server names. A replaced leader keeps its old term while it is cut off. It
   * gets a new one when a server names it that has named a later leader before.
   */
  of({ server, leader }: { readonly server: string; readonly leader: string }): number {
    const known = this.#byLeader.get(leader);
    const isNew = known === undefined || known < (this.#byServer.get(server) ?? 0);
    const term = isNew ? ++this.#highest : known;
    this.#byLeader.set(leader, term);
    this.#byServer.set(server, term);
    return term;
  }
}
