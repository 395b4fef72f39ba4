import type {
  ClockControl,
  ClockLook,
  Moment,
  NodeLook,
  ResourceControl,
  SeenFault,
  ShortageLook,
} from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';

/** Fake clock and resource faults. They only report their expected effects. */
export class FakeMachine {
  /** The number of active faults. */
  inForce = 0;
  readonly #aheadNs = new Map<NodeId, number>();

  readonly clocks: ClockControl = {
    jump: async (nodes, aheadNs) => {
      const observe = (node: NodeId, moment: Moment): ClockLook => {
        return { type: 'clock', node, moment, aheadNs: this.#aheadNs.get(node) ?? 0 };
      };
      return this.#begin(nodes, observe, (sign) => {
        for (const node of nodes) {
          this.#aheadNs.set(node, (this.#aheadNs.get(node) ?? 0) + sign * aheadNs);
        }
      });
    },
    healAll: async () => {},
  };

  readonly resources: ResourceControl = {
    limitCpu: async (nodes) => this.#begin(nodes, shortage({ throttledNs: 1_000 })),
    limitMemory: async (nodes) => this.#begin(nodes, shortage({ memoryLeftBytes: 0 })),
    healAll: async () => {},
  };

  #begin(
    nodes: readonly NodeId[],
    observe: (node: NodeId, moment: Moment) => NodeLook,
    change: (sign: 1 | -1) => void = () => {},
  ): SeenFault {
    const seen: NodeLook[] = [];
    const lookAll = (moment: Moment): void => {
      for (const node of nodes) seen.push(observe(node, moment));
    };
    lookAll('before');
    change(1);
    this.inForce++;
    return {
      seen,
      look: async () => lookAll('in-force'),
      [Symbol.asyncDispose]: async () => {
        change(-1);
        this.inForce--;
        lookAll('healed');
      },
    };
  }
}

/** Reports a CPU or memory shortage on a node, except in the observation before the fault. */
function shortage(inForce: Partial<ShortageLook>) {
  return (node: NodeId, moment: Moment): ShortageLook => ({
    type: 'shortage',
    node,
    moment,
    throttledNs: 0,
    memoryLeftBytes: null,
    isKilled: false,
    ...(moment === 'before' ? {} : inForce),
  });
}
