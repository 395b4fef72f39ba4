import { NOT_A_MEMBER_ERROR } from './standby.ts';

const OLD_AUTH_REVISION_ERROR = 'etcdserver: revision of auth store is old';

/**
 * Errors that prove that a request did not and will not take effect, each with its reason. After
 * any other error, including unknown ones, it may have. Sources: `rpctypes/error.go`,
 * `v3_server.go`, `v3rpc/interceptor.go` and `v3rpc/key.go` of etcd 3.4 to 3.6.
 *
 * These errors sound definite but are not:
 * - "etcdserver: mvcc: database space exceeded": a node whose database is full still applies the
 *   entry, and then returns this error (`quotaApplierV3`).
 * - "etcdserver: request timed out", also "…, possibly due to previous leader failure" or "… due to
 *   connection lost": the proposal is in flight and may be committed later.
 * - "etcdserver: leader changed", "etcdserver: no leader", "etcdserver: server stopped", "context
 *   deadline exceeded", "context canceled": a proposal in flight is not withdrawn.
 */
const DEFINITE_ERRORS: ReadonlyMap<string, string> = new Map([
  [NOT_A_MEMBER_ERROR, 'etcd is not running on the node'],
  ['etcdserver: too many requests', 'checked before the request is proposed'],
  ['etcdserver: request is too large', 'checked before the request is proposed'],
  ['etcdserver: not capable', 'a node that has just started rejects all calls'],
  ['etcdserver: rpc not supported for learner', 'a learner rejects the call'],
  ['etcdserver: key is not provided', 'the request is validated first'],
  ['etcdserver: duplicate key given in txn request', 'the request is validated first'],
  ['etcdserver: too many operations in txn request', 'the request is validated first'],
  ['etcdserver: requested lease not found', 'every member looks up the lease before any change'],
  // Returned by a follower that knows no leader, or by a leader that did not append the entry.
  ['raft proposal dropped', 'Raft neither appended nor forwarded the proposal'],
  [
    'etcdserver: not leader',
    'only the leader transfers leadership, and a follower does not forward the request',
  ],
  ['etcdserver: bad leader transferee', 'checked before any message is sent'],
  ['etcdserver: invalid auth token', 'checked before the request is proposed'],
  // All members reject the entry alike, because users and roles are replicated like keys.
  ['etcdserver: user name is empty', 'permissions are checked before the request is applied'],
  ['etcdserver: permission denied', 'permissions are checked before the request is applied'],
  [OLD_AUTH_REVISION_ERROR, 'permissions are checked before the request is applied'],
]);

/** Returns whether this error proves that the request did not take effect. */
export function isDefinite(error: unknown): boolean {
  return typeof error === 'string' && DEFINITE_ERRORS.has(error);
}

/** Errors that require a new login, because the token expired or a restarted node forgot it. */
const TOKEN_LOST_ERRORS: ReadonlySet<unknown> = new Set([
  'etcdserver: invalid auth token',
  'etcdserver: user name is empty',
  OLD_AUTH_REVISION_ERROR,
]);

export function isTokenLost(error: unknown): boolean {
  return TOKEN_LOST_ERRORS.has(error);
}
