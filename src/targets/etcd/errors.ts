import { NO_MEMBER } from './standing-by.ts';

const OLD_REVISION = 'etcdserver: revision of auth store is old';

/**
 * Errors after which a request certainly did not and will not happen, each with its reason. Every other one,
 * also one that is not known here, leaves that open. Sources: `rpctypes/error.go`, `v3_server.go`,
 * `v3rpc/interceptor.go` and `v3rpc/key.go` of etcd 3.4 to 3.6.
 *
 * Some that sound definite are not:
 * - "etcdserver: mvcc: database space exceeded": the node that applies an entry when its database is full
 *   does so all the same, and answers with this (`quotaApplierV3`).
 * - "etcdserver: request timed out", also "…, possibly due to previous leader failure" or "… due to connection
 *   lost": the proposal is on its way, and may be committed later.
 * - "etcdserver: leader changed", "etcdserver: no leader", "etcdserver: server stopped", "context deadline
 *   exceeded", "context canceled": what was under way then is not taken back.
 */
const DEFINITE: ReadonlyMap<string, string> = new Map([
  [NO_MEMBER, 'etcd does not run there'],
  ['etcdserver: too many requests', 'looked at before anything is proposed'],
  ['etcdserver: request is too large', 'looked at before anything is proposed'],
  ['etcdserver: not capable', 'a node that has just begun refuses all calls'],
  ['etcdserver: rpc not supported for learner', 'a learner refuses the call'],
  ['etcdserver: key is not provided', 'the request is checked first'],
  ['etcdserver: duplicate key given in txn request', 'the request is checked first'],
  ['etcdserver: too many operations in txn request', 'the request is checked first'],
  ['etcdserver: requested lease not found', 'every member looks for the lease before any change'],
  // A follower says so when it knows no leader to hand it to, a leader when it did not append it.
  ['raft proposal dropped', 'raft took it into no log, and sent it to nobody'],
  ['etcdserver: not leader', 'only who leads hands over, and a follower does not ask it to'],
  ['etcdserver: bad leader transferee', 'looked at before anything is sent'],
  ['etcdserver: invalid auth token', 'looked at before anything is proposed'],
  // Every member refuses the entry alike, since users and roles are replicated as keys are.
  ['etcdserver: user name is empty', 'who may do it is looked at before it is done'],
  ['etcdserver: permission denied', 'who may do it is looked at before it is done'],
  [OLD_REVISION, 'who may do it is looked at before it is done'],
]);

/** True when the request that was answered with this error certainly did not happen. */
export function isDefinite(error: unknown): boolean {
  return typeof error === 'string' && DEFINITE.has(error);
}

/** After these a client has to log in again: tokens expire, and a node that starts anew has forgotten them. */
const TOKEN_LOST: ReadonlySet<unknown> = new Set([
  'etcdserver: invalid auth token',
  'etcdserver: user name is empty',
  OLD_REVISION,
]);

export function isTokenLost(error: unknown): boolean {
  return TOKEN_LOST.has(error);
}
