import type { NodeId } from '../../raft/core/types.ts';
import type { Answer, Request, ServedBy } from '../../raft/driver/requests.ts';
import type { NodeView } from './node-view.ts';
import type { Report } from './report.ts';

/** A pending request. For a linearizable read, it records what the read must reflect. */
type Asked = 'command' | 'something else' | LinearizableRead;

interface LinearizableRead {
  readonly toldIndex: number;
  readonly toldBy: NodeId | undefined;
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
export function makeReadReflectsAcknowledged(report: Report): {
  elected(view: Pick<NodeView, 'node' | 'term'>): void;
  submitted(node: NodeId, request: number, what: Request): void;
  /** Returns the index that the response reveals to the client, or 0 if none. */
  answered(node: NodeId, request: number, answer: Answer): number;
  /** Discards the pending requests of a stopped node. */
  stopped(node: NodeId): void;
} {
  let [toldIndex, electedTerm] = [0, 0];
  let toldBy: NodeId | undefined;
  let elected: NodeId | undefined;
  const open = new Map<NodeId, Map<number, Asked>>();
  const openAt = (node: NodeId): Map<number, Asked> => {
    const found = open.get(node);
    if (found !== undefined) return found;
    const created = new Map<number, Asked>();
    open.set(node, created);
    return created;
  };
  return {
    elected({ node, term }) {
      if (term < electedTerm) return;
      electedTerm = term;
      elected = node;
    },
    submitted(node, request, what) {
      if (what.type === 'command') openAt(node).set(request, 'command');
      else if (what.type === 'transfer' || what.consistency === 'stale') {
        openAt(node).set(request, 'something else');
      } else openAt(node).set(request, { toldIndex, toldBy, electedTerm, elected });
    },
    answered(node, request, answer) {
      const asked = open.get(node);
      const one = asked?.get(request);
      if (asked === undefined || one === undefined) return 0;
      asked.delete(request);
      if (answer.type !== 'ok' || one === 'something else') return 0;
      const { appliedIndex } = answer;
      if (one !== 'command') mustReflect(report, node, one, answer);
      if (appliedIndex > toldIndex) {
        toldIndex = appliedIndex;
        toldBy = node;
      }
      return appliedIndex;
    },
    stopped(node) {
      open.delete(node);
    },
  };
}

function mustReflect(
  report: Report,
  node: NodeId,
  { toldIndex, toldBy, electedTerm, elected }: LinearizableRead,
  { appliedIndex, servedBy, term }: ServedBy,
): void {
  const nodes = node === servedBy ? [node] : [servedBy, node];
  if (appliedIndex < toldIndex) {
    const sentence =
      `a linearizable read at ${node} was served by ${servedBy} in term ${term} from a state ` +
      `up to index ${appliedIndex}, though ${toldBy} had acknowledged index ${toldIndex} ` +
      'before the read began';
    report('read-reflects-acknowledged', nodes, sentence);
  } else if (term < electedTerm) {
    const sentence =
      `a linearizable read at ${node} was served by ${servedBy} in term ${term}, ` +
      `though ${elected} was elected in term ${electedTerm} before the read began`;
    report('read-reflects-acknowledged', nodes, sentence);
  }
}
