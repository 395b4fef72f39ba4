import { plural } from '../src/lib/text.ts';
import type { AdminOperationRecord } from '../src/contracts/cluster.ts';
import { formatDuration } from '../src/lib/duration.ts';

export const SEE_NODE_LOGS_HINT = 'see the node logs and the node statuses in cluster.jsonl';

/**
 * Returns a message about the first request that did not take effect, if there is one.
 *
 * @param describeGoal - returns the expected result, given the nodes in the request
 */
export function checkRequestsSucceeded(
  requests: readonly AdminOperationRecord[],
  describeGoal: (nodes: string) => string,
): string | undefined {
  for (const { asked, outcome, attempts, startedNs, endedNs } of requests) {
    if (outcome.type === 'done') continue;
    return (
      `expected ${describeGoal(requestedNodes(asked).join(', '))}, but that had not happened ` +
      `after ${formatDuration(endedNs - startedNs)} and ${plural(attempts, 'attempt')} ` +
      `(${outcome.error}): ${SEE_NODE_LOGS_HINT}`
    );
  }
  return undefined;
}

export function requestedNodes(requested: AdminOperationRecord['asked']): readonly string[] {
  return [requested].flat().map((name) => (typeof name === 'string' ? name : JSON.stringify(name)));
}

/**
 * @param what - the requested action: `vote` or `lead`
 * @param done - the text for a successful request
 */
export function describeAdminOutcome(
  request: AdminOperationRecord,
  what: string,
  done: string,
): string {
  const { asked: requested, outcome, startedNs, endedNs } = request;
  const names = requestedNodes(requested).join(', ');
  return outcome.type === 'done'
    ? `${names} ${done} after ${formatDuration(endedNs - startedNs)}`
    : `requested ${names} to ${what}: ${outcome.type} (${outcome.error})`;
}
