import type { HistoryEvent } from '../../../checker/index.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Completion } from '../../contracts/client.ts';
import type {
  OperationToInvoke,
  OperationRecorder,
  StartedOperation,
} from '../../harness/interpreter/ports.ts';

/** Records the history of a simulated run in memory. */
export class MemoryHistory implements OperationRecorder {
  readonly events: HistoryEvent[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  invoke(operation: OperationToInvoke): StartedOperation {
    const time = this.#clock.now();
    const { process, node, invocation } = operation;
    const { f, key, value } = invocation;
    const index = this.events.length;
    this.events.push({
      index,
      time,
      type: 'invoke',
      process,
      f,
      ...optionalKeyField(key),
      value,
      node,
    });
    return { ...operation, intendedNs: operation.intendedNs ?? time, invokedNs: time };
  }

  complete({ process, node, invocation }: StartedOperation, completion: Completion): void {
    const { f, key, value: requested } = invocation;
    const { type, ...rest } = completion;
    this.events.push({
      index: this.events.length,
      time: this.#clock.now(),
      type,
      process,
      f,
      ...optionalKeyField(key),
      value: requested,
      node,
      ...rest,
    });
  }
}

function optionalKeyField(key: string | undefined): { readonly key?: string } {
  return key === undefined ? {} : { key };
}

export function countInvocations(history: readonly HistoryEvent[]): number {
  return history.reduce((count, { type }) => count + (type === 'invoke' ? 1 : 0), 0);
}
