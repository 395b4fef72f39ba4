import type { HistoryEvent } from '../history/history.ts';
import { requestedSteps } from '../steps.ts';
import type { Completions } from './completions.ts';

/**
 * Holds events back until nothing that is still to come changes what they say: an invocation may get the value of its
 * completion. What is held begins with the oldest operation under way of which that is true.
 */
export class SettledEvents {
  readonly #completions: Completions | undefined;
  #events: HistoryEvent[] = [];
  /** The index of the first event that is held. */
  #first = 0;
  /** By its process the index of an invocation that may change, the oldest first. */
  readonly #open = new Map<number | 'nemesis', number>();

  constructor(completions: Completions | undefined) {
    this.#completions = completions;
  }

  /** The next event, which can follow those before it. */
  add(event: HistoryEvent): void {
    this.#events.push(
      this.#completions === undefined ? event : this.#settled(event, this.#completions),
    );
  }

  /** The next events that will not change, in order. @param isAll - true when no more come */
  take(isAll: boolean = false): readonly HistoryEvent[] {
    const [oldest] = isAll ? [] : this.#open.values();
    const count = oldest === undefined ? this.#events.length : oldest - this.#first;
    const taken = this.#events;
    this.#events = taken.splice(count);
    this.#first += count;
    return taken;
  }

  #settled(event: HistoryEvent, completions: Completions): HistoryEvent {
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
    const input = f === 'txn' ? requestedSteps(invoke.value, event.value, true) : invoke.value;
    const settled = completions.settle(f, { input, output: event.value }, index);
    if (settled === undefined) return event;
    this.#events[at - this.#first] = { ...invoke, value: settled.input };
    return { ...event, value: settled.output };
  }
}
