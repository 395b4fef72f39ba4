/**
 * Errors that prove that a request did not and will not take effect, each with its reason. After
 * any other error, including unknown ones, it may have. Sources: `agent/consul/rpc.go` of Consul
 * 1.8 and `raft.go` of hashicorp/raft.
 *
 * These errors sound definite but are not:
 * - "leadership lost while committing log": the entry is in logs; the next leader may commit it.
 * - "rpc error making call: EOF", "… connection reset by peer", "… i/o deadline reached": the
 *   leader may have received the request before the connection broke.
 */
const DEFINITE: ReadonlyMap<string, string> = new Map([
  ['No cluster leader', 'the request was not forwarded to any server'],
  ['Raft leader not found in server lookup mapping', 'the request was not forwarded to any server'],
  ['node is not the leader', 'Raft rejected the request before appending it to any log'],
]);

/** The prefix that a server adds to an error from the leader. */
const FORWARDED = 'rpc error making call: ';
/** The server had no connection to the leader, so it could not forward the request. */
const NOT_FORWARDED = 'rpc error getting client: ';

/** Returns whether this error proves that the request did not take effect. */
export function isDefinite(text: string): boolean {
  const own = text.trim();
  if (own.startsWith(NOT_FORWARDED)) return true;
  return DEFINITE.has(own.startsWith(FORWARDED) ? own.slice(FORWARDED.length) : own);
}
