/** ZooKeeper's error codes. Source: `KeeperException.Code` of ZooKeeper 3.8. */

/** The leader found that the request does not fit the tree, and committed this error in its place. */
export type Conflict = 'NoNode' | 'BadVersion' | 'NodeExists';

export const CONFLICTS: ReadonlyMap<number, Conflict> = new Map<number, Conflict>([
  [-101, 'NoNode'],
  [-103, 'BadVersion'],
  [-110, 'NodeExists'],
]);

/** After these a request certainly did not happen. */
const DEFINITE: ReadonlyMap<number, string> = new Map([
  // The server does not know the kind of request, and hands it to nobody.
  [-6, 'Unimplemented'],
  // The leader checks path, permissions and quota before it proposes a change.
  [-8, 'BadArguments'],
  [-102, 'NoAuth'],
  [-114, 'InvalidACL'],
  [-125, 'QuotaExceeded'],
  // A read-only server has no leader to hand it to.
  [-119, 'NotReadOnly'],
]);

/** After these, and after any code that is not listed, it may have happened. */
const INDEFINITE: ReadonlyMap<number, string> = new Map([
  // The server may have failed while it made the answer, after the commit.
  [-1, 'SystemError'],
  [-5, 'MarshallingError'],
  // These describe the connection or the session, and say nothing of the request.
  [-4, 'ConnectionLoss'],
  [-7, 'OperationTimeout'],
  [-112, 'SessionExpired'],
  [-118, 'SessionMoved'],
]);

export function isDefinite(code: number): boolean {
  return DEFINITE.has(code);
}

export function nameOf(code: number): string {
  return DEFINITE.get(code) ?? INDEFINITE.get(code) ?? `error ${code}`;
}
