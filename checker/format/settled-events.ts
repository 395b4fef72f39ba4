import type { HistoryEvent } from '../history/history.ts';
import { resolveRequestedSteps } from '../steps.ts';
import type { Completions } from './completions.ts';

/**
 * Buffers events until they are final, because a completion may change its invocation's value. The
 * buffer starts at the oldest pending invocation that can still change.
 */
export class SettledEvents {
  readonly #completions: Completions | undefined;
  #events: HistoryEvent[] = [];
  /** The index of the first buffered event. */
  #first = 0;
  /** The index of each process's pending invocation that can still change, oldest first. */
  readonly #open = new Map<number | 'nemesis', number>();

  constructor(completions: Completions | undefined) {
    this.#completions = completions;
  }

  /** Adds the next event, which must be consistent with the earlier ones. */
  add(event: HistoryEvent): void {
    this.#events.push(
      this.#completions === undefined ? event : this.#finalizeEvent(event, this.#completions),
    );
  }

  /** Removes and returns the final events. Pass `isAll` at the end of the input. */
  take(isAll: boolean = false): readonly HistoryEvent[] {
    const [oldest] = isAll ? [] : this.#open.values();
    const count = oldest === undefined ? this.#events.length : oldest - this.#first;
    const taken = this.#events;
    this.#events = taken.splice(count);
    this.#first += count;
    return taken;
  }

  #finalizeEvent(event: HistoryEvent, completions: Completions): HistoryEvent {
    const { type, process, f, index } = event;
    if (type === 'invoke') {
      if (completions.concerns(f)) this.#open.set(process, index);
      return event;
    }
    const at = this.#open.get(process);
    if (at === undefined) return event;
    this.#open.delete(process);
    const invoke = this.#events[at - this.#first];
    if (type !== 'ok' || event.applied === false || invoke === undefined) return event;
    const input =
      f === 'txn' ? resolveRequestedSteps(invoke.value, event.value, true) : invoke.value;
    const settled = completions.settle(f, { input, output: event.value }, index);
    if (settled === undefined) return event;
    this.#events[at - this.#first] = { ...invoke, value: settled.input };
    return { ...event, value: settled.output };
  }
}
