import type { NodeId } from '../../raft/core/types.ts';
import type { StoreResponse, Request, ServingNodeInfo } from '../../raft/driver/requests.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/** A pending request. For a linearizable read, it records what the read must reflect. */
type RequestFreshnessRequirement = 'command' | 'something else' | ReadFreshnessBound;

interface ReadFreshnessBound {
  readonly acknowledgedIndex: number;
  readonly acknowledgedBy: NodeId | undefined;
  readonly electedTerm: number;
  readonly elected: NodeId | undefined;
}

/**
 * Checks that a linearizable read reflects everything acknowledged to clients before the read
 * reached its first node (Raft §8, thesis §6.4). It compares indexes, so it also catches stale
 * reads of unrelated keys, which clients could not detect.
 *
 * Both times are taken at the nodes. A response that has left its node was committed earlier, and a
 * read that arrives later is confirmed by a still later round. There are thus no false positives,
 * even if the response is still in flight.
 *
 * A leader must also not serve a read in a term that ended before the read arrived: a quorum has
 * voted in a later term, so no round can confirm the read.
 */
export function makeReadFreshnessCheck(report: ViolationCallback): {
  onLeaderElected(view: Pick<NodeStateMirror, 'node' | 'term'>): void;
  onClientRequest(node: NodeId, request: number, what: Request): void;
  /** Returns the index that the response reveals to the client, or 0 if none. */
  onClientResponse(node: NodeId, request: number, answer: StoreResponse): number;
  /** Discards the pending requests of a stopped node. */
  onNodeStopped(node: NodeId): void;
} {
  let [acknowledgedIndex, electedTerm] = [0, 0];
  let acknowledgedBy: NodeId | undefined;
  let elected: NodeId | undefined;
  const open = new Map<NodeId, Map<number, RequestFreshnessRequirement>>();
  const openAt = (node: NodeId): Map<number, RequestFreshnessRequirement> => {
    let pending = open.get(node);
    if (pending === undefined) open.set(node, (pending = new Map()));
    return pending;
  };
  return {
    onLeaderElected({ node, term }) {
      if (term < electedTerm) return;
      electedTerm = term;
      elected = node;
    },
    onClientRequest(node, request, what) {
      if (what.type === 'command') openAt(node).set(request, 'command');
      else if (what.type === 'transfer' || what.consistency === 'stale') {
        openAt(node).set(request, 'something else');
      } else openAt(node).set(request, { acknowledgedIndex, acknowledgedBy, electedTerm, elected });
    },
    onClientResponse(node, request, answer) {
      const pending = open.get(node);
      const one = pending?.get(request);
      if (pending === undefined || one === undefined) return 0;
      pending.delete(request);
      if (answer.type !== 'ok' || one === 'something else') return 0;
      const { appliedIndex } = answer;
      if (one !== 'command') checkReadIsFresh(report, node, one, answer);
      if (appliedIndex > acknowledgedIndex) {
        acknowledgedIndex = appliedIndex;
        acknowledgedBy = node;
      }
      return appliedIndex;
    },
    onNodeStopped(node) {
      open.delete(node);
    },
  };
}

function checkReadIsFresh(
  report: ViolationCallback,
  node: NodeId,
  { acknowledgedIndex, acknowledgedBy, electedTerm, elected }: ReadFreshnessBound,
  { appliedIndex, servedBy, term }: ServingNodeInfo,
): void {
  const nodes = node === servedBy ? [node] : [servedBy, node];
  if (appliedIndex < acknowledgedIndex) {
    const explanation =
      `a linearizable read at ${node} was served by ${servedBy} in term ${term} from a state ` +
      `up to index ${appliedIndex}, though ${acknowledgedBy} had acknowledged index ${acknowledgedIndex} ` +
      'before the read began';
    report('read-reflects-acknowledged', nodes, explanation);
  } else if (term < electedTerm) {
    const explanation =
      `a linearizable read at ${node} was served by ${servedBy} in term ${term}, ` +
      `though ${elected} was elected in term ${electedTerm} before the read began`;
    report('read-reflects-acknowledged', nodes, explanation);
  }
}
