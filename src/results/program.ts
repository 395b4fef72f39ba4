/** The server program that a run tested. */
export interface TestedProgram {
  /** The name of the target: `etcd`. */
  readonly name: string;
  /**
   * The version that the servers reported; null when it is unknown. Different versions, as in an
   * upgrade, are separated by commas: `3.4.23, 3.5.16`.
   */
  readonly version: string | null;
  /** The executable that Gong started; null for `--endpoints`, containers, upgrades and Gong's own node. */
  readonly path: string | null;
  /** The protocol of Gong's clients, if the target has several: `gRPC` or `JSON gateway`. */
  readonly protocol?: string;
}

/**
 * Formats a program as `etcd 3.4.23 (/usr/bin/etcd) via gRPC` or `etcd, version unknown`, without escaping.
 *
 * @param run - a manifest or the JSON of a run; older runs have no `program`
 */
export function formatProgram(run: {
  readonly target: string;
  readonly program?: TestedProgram | null | undefined;
}): string {
  const { name = run.target, version = null, path = null, protocol } = run.program ?? {};
  const text = version === null ? `${name}, version unknown` : `${name} ${version}`;
  const located = path === null ? text : `${text} (${path})`;
  return protocol === undefined ? located : `${located} via ${protocol}`;
}
