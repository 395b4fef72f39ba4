/** ZooKeeper's error codes. Source: `KeeperException.Code` of ZooKeeper 3.8. */

/** The leader found that the request conflicts with the tree, and committed this error instead. */
export type Conflict = 'NoNode' | 'BadVersion' | 'NodeExists';

export const CONFLICTS: ReadonlyMap<number, Conflict> = new Map<number, Conflict>([
  [-101, 'NoNode'],
  [-103, 'BadVersion'],
  [-110, 'NodeExists'],
]);

/** Errors that prove that a request did not take effect. */
const DEFINITE: ReadonlyMap<number, string> = new Map([
  // The server does not know the request type and does not forward the request.
  [-6, 'Unimplemented'],
  // The leader checks path, permissions and quota before it proposes a change.
  [-8, 'BadArguments'],
  [-102, 'NoAuth'],
  [-114, 'InvalidACL'],
  [-125, 'QuotaExceeded'],
  // A read-only server has no leader to forward the request to.
  [-119, 'NotReadOnly'],
]);

/** After these errors, and after any unlisted code, the request may have taken effect. */
const INDEFINITE: ReadonlyMap<number, string> = new Map([
  // The server may have failed after the commit, while building the response.
  [-1, 'SystemError'],
  [-5, 'MarshallingError'],
  // These errors describe the connection or session, not the request.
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
