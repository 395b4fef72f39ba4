import { allVoters, hasQuorum } from '../../raft/core/configuration.ts';
import type { RaftCoreInput, NodeId, Ready, RequestId } from '../../raft/core/types.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * Checks that a leader confirms a linearizable read only after a majority, including itself, has
 * heard from it in its term since the read arrived (thesis §6.4). Otherwise a deposed leader could
 * miss newer writes, and a correct result would be luck. For follower reads, the reference point is
 * when the read index request was sent, which must be after the read arrived. Lease reads are
 * covered by `lease-exclusive`.
 */
export function makeReadQuorumCheck(
  report: ViolationCallback,
  views: readonly NodeStateMirror[],
): {
  /** Called with the inputs of a step. */
  onStepInputs(view: NodeStateMirror, inputs: readonly RaftCoreInput[]): void;
  /** Called with the output of a step and the view after it. */
  onStepOutput(view: NodeStateMirror, ready: Ready): void;
  onNodeStopped(node: NodeId): void;
} {
  /** A logical clock that counts the steps of all nodes. */
  let steps = 0;
  /** The step in which each node last heard from the single leader (§5.2) of each term. */
  const heard = new Map(views.map(({ node }) => [node, new Map<number, number>()]));
  /** The steps in which each node received its reads and sent its read index requests. */
  const arrivalSteps = new Map(views.map(({ node }) => [node, new Map<RequestId, number>()]));
  const requestSteps = new Map(views.map(({ node }) => [node, new Map<number, number>()]));
  /** The step that sent the newest read index request answered in the current step. */
  let answeredAt = 0;
  const checkHeardByQuorum = (
    { node, term, log }: NodeStateMirror,
    since: number,
    reader: NodeId,
  ): void => {
    const { configuration } = log;
    const hasHeard = (one: NodeId): boolean =>
      one === node || (heard.get(one)?.get(term) ?? 0) > since;
    if (hasQuorum(configuration, hasHeard)) return;
    const all = allVoters(configuration);
    const names = all.filter(hasHeard).join(', ');
    const of = reader === node ? '' : ` of ${reader}`;
    const explanation =
      `${node} confirmed a linearizable read${of} as leader of term ${term}, but only ` +
      `${names} (of ${all.length} voters) heard from it after the read arrived`;
    report('read-confirmed', [node], explanation);
  };
  const leaderStepped = (view: NodeStateMirror, { reads, messages }: Ready): void => {
    for (const { id, leaseEndNs } of reads) {
      if (leaseEndNs !== undefined) continue;
      checkHeardByQuorum(view, arrivalSteps.get(view.node)?.get(id) ?? Infinity, view.node);
    }
    for (const { to, message } of messages) {
      if (message.type !== 'read-index-response' || message.lease) continue;
      const since =
        message.readIndex === undefined ? undefined : requestSteps.get(to)?.get(message.ask);
      // A request from an earlier incarnation has no recorded send time, and its response is
      // ignored.
      if (since !== undefined) checkHeardByQuorum(view, since, to);
    }
  };
  const followerStepped = ({ node }: NodeStateMirror, { reads, messages }: Ready): void => {
    for (const { id } of reads) {
      if ((arrivalSteps.get(node)?.get(id) ?? Infinity) <= answeredAt) continue;
      const explanation = `${node} served a read with a read index that it had requested before the read arrived`;
      report('read-confirmed', [node], explanation);
    }
    for (const { message } of messages) {
      if (message.type === 'read-index') requestSteps.get(node)?.set(message.ask, steps);
    }
  };
  return {
    onStepInputs({ node, term }, inputs) {
      steps += 1;
      answeredAt = 0;
      for (const input of inputs) {
        if (input.type === 'read') arrivalSteps.get(node)?.set(input.id, steps);
        if (input.type !== 'message') continue;
        const { message } = input;
        if (message.type === 'read-index-response') {
          answeredAt = Math.max(answeredAt, requestSteps.get(node)?.get(message.ask) ?? 0);
        }
        if (message.type !== 'append-entries') continue;
        // The append counts as heard regardless of the step's other inputs, since the node may
        // respond to it.
        if (message.term >= term) heard.get(node)?.set(message.term, steps);
      }
    },
    onStepOutput(view, ready) {
      if (view.role === 'leader') leaderStepped(view, ready);
      else followerStepped(view, ready);
      const reads = arrivalSteps.get(view.node);
      for (const id of ready.refusedReads) reads?.delete(id);
      for (const { id } of ready.reads) reads?.delete(id);
    },
    onNodeStopped(node) {
      arrivalSteps.get(node)?.clear();
      requestSteps.get(node)?.clear();
    },
  };
}
