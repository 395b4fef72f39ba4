import type {
  ObservationFaultPhase,
  NodeObservation,
  ActiveObservedFault,
} from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import type { PodProcessManager } from './pods.ts';

export interface ObservedFaultOptions {
  readonly nodes: readonly NodeId[];
  readonly probe: (node: NodeId, moment: ObservationFaultPhase) => Promise<NodeObservation>;
  readonly act: () => Promise<void>;
  /** Also called when `act` fails partway. */
  readonly heal: () => Promise<void>;
}

/** Runs faults whose affected nodes are probed before, during and after the fault. */
export class ProbedFaultRunner {
  readonly #pods: PodProcessManager;
  readonly #activeFaults = new Set<AsyncDisposable>();

  constructor(pods: PodProcessManager) {
    this.#pods = pods;
  }

  async injectAndProbe({
    nodes,
    act,
    heal,
    ...options
  }: ObservedFaultOptions): Promise<ActiveObservedFault> {
    const seen: NodeObservation[] = [];
    const observation = async (moment: ObservationFaultPhase): Promise<void> => {
      seen.push(...(await awaitAllSettled(nodes.map((node) => options.probe(node, moment)))));
    };
    let ending: Promise<void> | undefined;
    const end = async (): Promise<void> => {
      try {
        // A cluster that is shutting down has nothing left to heal.
        if (!this.#pods.isShuttingDown) {
          await heal();
          await observation('healed');
        }
        this.#activeFaults.delete(fault);
      } catch (error) {
        // Let the next disposal retry the heal.
        ending = undefined;
        throw error;
      }
    };
    const fault: ActiveObservedFault = {
      seen,
      probe: () => observation('in-force'),
      [Symbol.asyncDispose]: () => (ending ??= end()),
    };
    await observation('before');
    await using undoing = new AsyncDisposableStack();
    undoing.use(fault);
    this.#activeFaults.add(fault);
    await act();
    // From here on, the caller is responsible for healing the fault.
    undoing.move();
    return fault;
  }

  async healAll(): Promise<void> {
    for (const fault of this.#activeFaults) await fault[Symbol.asyncDispose]();
  }
}
