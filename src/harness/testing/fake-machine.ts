import type {
  ClockControl,
  ClockObservation,
  ObservationFaultPhase,
  NodeObservation,
  ResourceControl,
  ActiveObservedFault,
  ResourceObservation,
} from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';

/** Fake clock and resource faults. They only report their expected effects. */
export class FakeClockAndResourceFaults {
  /** The number of active faults. */
  active = 0;
  readonly #aheadNs = new Map<NodeId, number>();

  readonly clocks: ClockControl = {
    shiftClocks: async (nodes, aheadNs) => {
      const observe = (node: NodeId, moment: ObservationFaultPhase): ClockObservation => {
        return { type: 'clock', node, moment, aheadNs: this.#aheadNs.get(node) ?? 0 };
      };
      return this.#beginFakeFault(nodes, observe, (sign) => {
        for (const node of nodes) {
          this.#aheadNs.set(node, (this.#aheadNs.get(node) ?? 0) + sign * aheadNs);
        }
      });
    },
    healAll: async () => {},
  };

  readonly resources: ResourceControl = {
    limitCpu: async (nodes) =>
      this.#beginFakeFault(nodes, fakeShortageObserver({ throttledNs: 1_000 })),
    limitMemory: async (nodes) =>
      this.#beginFakeFault(nodes, fakeShortageObserver({ memoryLeftBytes: 0 })),
    healAll: async () => {},
  };

  #beginFakeFault(
    nodes: readonly NodeId[],
    observe: (node: NodeId, moment: ObservationFaultPhase) => NodeObservation,
    change: (sign: 1 | -1) => void = () => {},
  ): ActiveObservedFault {
    const seen: NodeObservation[] = [];
    const observeAll = (moment: ObservationFaultPhase): void => {
      for (const node of nodes) seen.push(observe(node, moment));
    };
    observeAll('before');
    change(1);
    this.active++;
    return {
      seen,
      probe: async () => observeAll('in-force'),
      [Symbol.asyncDispose]: async () => {
        change(-1);
        this.active--;
        observeAll('healed');
      },
    };
  }
}

/** Reports a CPU or memory shortage on a node, except in the observation before the fault. */
function fakeShortageObserver(active: Partial<ResourceObservation>) {
  return (node: NodeId, moment: ObservationFaultPhase): ResourceObservation => ({
    type: 'shortage',
    node,
    moment,
    throttledNs: 0,
    memoryLeftBytes: null,
    isKilled: false,
    ...(moment === 'before' ? {} : active),
  });
}
