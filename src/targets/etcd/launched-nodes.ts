/** Tracks launched nodes by name, because etcd's member list omits non-members. */
export class LaunchedNodes {
  readonly #peerUrls = new Map<string, string>();
  readonly #standbyUrls = new Map<string, string>();

  /** @param peerUrl - the advertised URL, by which etcd identifies a member that has not started */
  recordLaunch(name: string, peerUrl: string): void {
    this.#peerUrls.set(name, peerUrl);
  }

  get hasNodes(): boolean {
    return this.#peerUrls.size > 0;
  }

  peerUrlOf(name: string): string | undefined {
    return this.#peerUrls.get(name);
  }

  nameByPeerUrl(peerUrl: unknown): string | undefined {
    return [...this.#peerUrls].find(([, known]) => known === peerUrl)?.[0];
  }

  /** Records the client URL at which a node was seen in standby. */
  recordStandby(name: string, url: string): void {
    this.#standbyUrls.set(name, url);
  }

  /** Returns undefined if the node has never been seen in standby. */
  standbyUrlOf(name: string): string | undefined {
    return this.#standbyUrls.get(name);
  }
}
