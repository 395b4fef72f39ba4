import { plural } from '../src/lib/text.ts';
import type { AdminRequest } from '../src/contracts/cluster.ts';
import { formatDuration } from '../src/lib/duration.ts';

/** The hint that ends messages about a failed admin operation. */
export const SEE_NODE_LOGS_HINT = 'see the node logs and the node statuses in cluster.jsonl';

export function findFailedRequest(requests: readonly AdminRequest[]): AdminRequest | undefined {
  return requests.find(({ outcome }) => outcome.type !== 'done');
}

/** Returns a text such as `that had not happened after 10.0 s and 40 attempts (no leader)`. */
export function describeFailedRequest({
  outcome,
  attempts,
  startedNs,
  endedNs,
}: AdminRequest): string {
  const error = outcome.type === 'done' ? '' : outcome.error;
  return (
    `that had not happened after ${formatDuration(endedNs - startedNs)} and ` +
    `${plural(attempts, 'attempt')} (${error})`
  );
}

/** Returns the node names in an admin request. */
export function requestedNodes(requested: AdminRequest['asked']): readonly string[] {
  return [requested].flat().map((name) => (typeof name === 'string' ? name : JSON.stringify(name)));
}

/**
 * Describes the outcome of an admin request.
 *
 * @param what - the requested action: `vote` or `lead`
 * @param done - the text for a successful request
 */
export function describeAdminOutcome(request: AdminRequest, what: string, done: string): string {
  const { asked: requested, outcome, startedNs, endedNs } = request;
  const names = requestedNodes(requested).join(', ');
  return outcome.type === 'done'
    ? `${names} ${done} after ${formatDuration(endedNs - startedNs)}`
    : `requested ${names} to ${what}: ${outcome.type} (${outcome.error})`;
}
