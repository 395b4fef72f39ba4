import { existsSync } from 'node:fs';
import { readClusterLog } from '../../../results/cluster-log.ts';

/** The role and term that a node reported. */
export interface NodeState {
  readonly role: string | null;
  readonly term: number | null;
}

const UNKNOWN_NODE_STATE: NodeState = { role: null, term: null };

/** Looks up the most recently reported state of each node at any time in a run. */
export class NodeStateTimeline {
  readonly #byNode = new Map<string, { readonly times: number[]; readonly states: NodeState[] }>();

  /** Reads a `cluster.jsonl` up to its first damaged line. A missing file yields no states. */
  static async read(path: string): Promise<NodeStateTimeline> {
    const states = new NodeStateTimeline();
    if (!existsSync(path)) return states;
    try {
      for await (const event of readClusterLog(path)) {
        if (event.type === 'status') states.#recordNodeState(event.node, event.time, event);
      }
    } catch {
      // The run's reports show that the log is damaged.
    }
    return states;
  }

  stateAt(node: string | null, timeNs: number): NodeState {
    const its = node === null ? undefined : this.#byNode.get(node);
    if (its === undefined) return UNKNOWN_NODE_STATE;
    let [low, high] = [0, its.times.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((its.times[middle] ?? Infinity) <= timeNs) low = middle + 1;
      else high = middle;
    }
    return its.states[low - 1] ?? UNKNOWN_NODE_STATE;
  }

  #recordNodeState(node: string, timeNs: number, { role, term }: NodeState): void {
    const its = this.#byNode.get(node) ?? { times: [], states: [] };
    this.#byNode.set(node, its);
    its.times.push(timeNs);
    its.states.push({ role, term });
  }
}
