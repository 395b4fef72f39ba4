/** How the servers of `--endpoints` relate to each other. Gong learns this before its first write. */

export interface TopologyServer {
  readonly url: string;
  /**
   * A `replica` replicates from another server, and Gong never changes it. Every `peer` accepts writes
   * by design. A server of `unknown` role is treated as a primary.
   */
  readonly role: 'primary' | 'replica' | 'peer' | 'unknown';
}

/** Plain data without secrets, which the worker processes of a benchmark also receive. */
export interface Topology {
  /** The servers in the order of the endpoints. */
  readonly servers: readonly TopologyServer[];
  /** The answers of the servers for the plan, in one or two lines. */
  readonly summary: readonly string[];
  readonly warnings: readonly string[];
}

export interface TopologyRequest {
  /** In the order of the nodes `n1`, `n2` and so on. */
  readonly endpoints: readonly string[];
  /** The endpoint that `--primary` names. */
  readonly primary: string | undefined;
  /** The time limit for each server. */
  readonly timeoutNs: number;
}

export interface TopologyAccess {
  /**
   * Asks the servers, and changes nothing. Gong retries after a rejection, for as long as it waits for
   * a cluster to come up.
   *
   * @throws UserError if a write could harm the replication; this is not retried
   */
  read(request: TopologyRequest): Promise<Topology>;
  /** Makes the probes and the clients of this target follow the result of `read`. */
  adopt(topology: Topology): void;
}
