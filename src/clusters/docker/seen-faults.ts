import type { Moment, NodeLook, SeenFault } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import { allEnded } from '../../lib/all-ended.ts';
import type { Pods } from './pods.ts';

export interface SeenFaultParts {
  readonly nodes: readonly NodeId[];
  readonly look: (node: NodeId, moment: Moment) => Promise<NodeLook>;
  readonly act: () => Promise<void>;
  /** Also called when `act` fails partway. */
  readonly heal: () => Promise<void>;
}

/** Runs faults whose affected nodes are probed before, during and after the fault. */
export class SeenFaults {
  readonly #pods: Pods;
  readonly #activeFaults = new Set<AsyncDisposable>();

  constructor(pods: Pods) {
    this.#pods = pods;
  }

  async begin({ nodes, act, heal, ...options }: SeenFaultParts): Promise<SeenFault> {
    const seen: NodeLook[] = [];
    const observation = async (moment: Moment): Promise<void> => {
      seen.push(...(await allEnded(nodes.map((node) => options.look(node, moment)))));
    };
    let ending: Promise<void> | undefined;
    const end = async (): Promise<void> => {
      try {
        // A cluster that is shutting down has nothing left to heal.
        if (!this.#pods.isEnding) {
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
    const fault: SeenFault = {
      seen,
      look: () => observation('in-force'),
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
