/** The data side of a running cluster: the data that a run adds, and the data that it must not harm. */

/** The servers of `--endpoints`. */
export interface RunningServers {
  /** The URL of each server. */
  readonly urls: readonly string[];
  /** The time limit of each request. */
  readonly timeoutNs: number;
}

export interface KeyRemovalServers extends RunningServers {
  /** The endpoint that `--primary` names, in the command or else in the run. */
  readonly primary?: string | undefined;
  /** Receives lines that name further servers, before these get the login. */
  readonly onDiscovered?: ((lines: readonly string[]) => void) | undefined;
}

/** Data of the user that the restart of a server would lose. The keys of Gong's runs do not count. */
export interface VolatileData {
  /** A clause that names the server and the data. */
  readonly finding: string;
  /** How the user can make the data durable, in the imperative. */
  readonly remedy: string;
}

export interface VolatileDataSearch extends RunningServers {
  /** Aborts when the run is interrupted. */
  readonly signal: AbortSignal;
  /** Receives a clause about each part of the store that Gong is not allowed to inspect. */
  readonly onUninspected: (clause: string) => void;
}

/** An upper bound on the share of a quota that a load uses. */
export interface LoadCost {
  /** A write costs `bytesPerWrite`, and `valueFactor` times the size of its value. */
  readonly bytesPerWrite: number;
  readonly valueFactor: number;
  /** True if a write to an existing key costs as much as a write to a new key. */
  readonly keepsOldValues: boolean;
  /** Returns the space that the store needs only while it serves the load, such as for buffers. */
  workingBytes(connections: number, valueBytes: number): number;
  /** The time after which the reported usage includes an acknowledged write. */
  readonly lagNs: number;
}

export interface Quota {
  /** Such as `the backend quota of 10.0.0.1:2379`. */
  readonly name: string;
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** True if a full store deletes other keys instead of refusing writes. */
  readonly evicts: boolean;
  readonly cost: LoadCost;
}

export interface Footprint {
  /** The path of the target file that declares the footprint, if one does. */
  readonly targetFile?: string;
  /** Describes the data of a run, such as `rows of the table gong_kv whose keys start with PREFIX`. */
  describe(keyPrefix: string): string;
  /** False if every run removes its data at its end. */
  readonly stays: boolean;
  /** True if a failover also loses the volatile data, so that any fault may lose it. */
  readonly losesDataInFailover: boolean;
  /**
   * Returns the first volatile data that it finds. It only reads, and no request of it takes long
   * in a large store.
   *
   * @throws if a server does not respond
   */
  findVolatileData(search: VolatileDataSearch): Promise<VolatileData | undefined>;
  /** Returns the quotas of the servers that respond and have one. Never rejects. */
  readQuotas(servers: RunningServers): Promise<readonly Quota[]>;
  /** Matches the errors of operations that a full store refuses. */
  readonly fullStorePattern: RegExp;
  /** Returns the commands that free the space of removed keys. Gong never runs them. */
  listRecoveryCommands(urls: readonly string[]): readonly string[];
  /**
   * Removes the keys that start with the prefix, and returns their number if it is known. Absent if
   * the target cannot find the keys.
   *
   * @param keyPrefix - the prefix of one run, which contains no wildcard of any store
   * @throws if keys may remain
   */
  removeKeys?(servers: KeyRemovalServers, keyPrefix: string): Promise<number | undefined>;
}

/** What a whole command may send and receive, in all its runs and processes. Both may be infinite. */
export interface RequestLimit {
  readonly requests: number;
  /** The bodies of requests and responses. */
  readonly bytes: number;
}

/** Limits the requests to a store whose provider bills them. At the limit, the clients throw GONG-E921. */
export interface RequestMeter {
  readonly defaultLimit: RequestLimit;
  /** Called before the first request to a running store. */
  enforce(limit: RequestLimit): void;
  /** Whether all processes of the command have left only the reserve for the final reads. */
  isLoadSpent(): boolean;
  /** Aborts as soon as this process finds that. */
  readonly loadEnd: AbortSignal;
}

/** The member `footprint` of a target file. */
export interface FootprintDefinition {
  /**
   * Returns data that the restart of a server would lose, or undefined if there is none. Gong then
   * refuses faults that may restart a node. Keys that start with `gong-` do not count. The function
   * must only read, and must reject if a server does not respond.
   */
  findVolatileData?(search: VolatileDataSearch): Promise<VolatileData | undefined>;
  /**
   * Removes the keys that start with the prefix, and returns their number if it is known. It must
   * reject if keys may remain. A stored run never selects code, so `gong remove-keys` calls it only
   * with `--target FILE`, for the runs that have this target's name.
   */
  removeKeys?(servers: RunningServers, keyPrefix: string): Promise<number | void>;
}
