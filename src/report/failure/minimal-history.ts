import { writeJsonlLine, type HistoryEvent } from '../../../checker/linearizability.ts';
import type { NonLinearizableKeyReport, CounterexampleOperation } from '../../results/verdict.ts';
import { findPlantedBug } from '../../results/planted-bug.ts';

/** A process id far above those of any real history. */
const SYNTHETIC_PROCESS_ID_BASE = 1_000_000_000;

/**
 * A counterexample as a history that can be checked by itself. Weak operations are invoked and never
 * complete. If the original events are added, they are used, because they have more fields than the
 * verdict.
 */
export class CounterexampleHistory {
  readonly #parts: readonly CounterexampleOperation[];
  /** The positions of the original events that the counterexample contains. */
  readonly #wanted: ReadonlySet<number | null>;
  readonly #originals = new Map<number, HistoryEvent>();
  /** The event that names a planted bug. */
  #mark: HistoryEvent | undefined;

  constructor(counterexample: NonLinearizableKeyReport['counterexample'] | undefined) {
    // A check starts in the initial state, so its verdict would say nothing about other start states.
    this.#parts = counterexample?.start === undefined ? (counterexample?.operations ?? []) : [];
    const recorded = this.#parts.filter(({ isOwn }) => !isOwn);
    this.#wanted = new Set(recorded.flatMap(({ id, returnIndex }) => [id, returnIndex ?? id]));
  }

  get plantedBug(): string | undefined {
    return this.#mark === undefined ? undefined : findPlantedBug(this.#mark);
  }

  get hasAllOriginals(): boolean {
    return this.#originals.size === this.#wanted.size;
  }

  /** Keeps the event if the counterexample contains it, or if it names a planted bug. */
  recordOriginalEvent(event: HistoryEvent): void {
    if (findPlantedBug(event) !== undefined) this.#mark = event;
    if (this.#wanted.has(event.index)) this.#originals.set(event.index, event);
  }

  toJsonlLines(): readonly string[] {
    const events = this.#parts.flatMap((part) => {
      const process = this.#assignProcessId(part);
      const isOriginal = this.hasAllOriginals && !part.isOwn;
      return rebuildEvents(part).map((event) => ({
        ...((isOriginal ? this.#originals.get(event.index) : undefined) ?? event),
        process,
      }));
    });
    const mark = this.#mark === undefined || events.length === 0 ? [] : [this.#mark];
    const ordered = [...mark, ...events.toSorted((a, b) => a.index - b.index)];
    // Times must not decrease, or the reader takes the file for joined logs and reorders it. The
    // checker's own operations come first, but have the time of the state that they sum up.
    let time = Infinity;
    const lines = ordered.toReversed().map((event, fromEnd) => {
      time = Math.min(time, event.time);
      return writeJsonlLine({ ...event, time, index: ordered.length - 1 - fromEnd });
    });
    return lines.toReversed();
  }

  /**
   * Keeps the process where possible, because it may own a lock. An operation without a completion
   * retires its process, and the dequeues of one drain may overlap, so these may need a new one.
   */
  #assignProcessId(part: CounterexampleOperation): number {
    const { id, process, returnIndex } = part;
    const conflicts = (other: CounterexampleOperation): boolean => {
      if (other === part || other.process !== process) return false;
      if (returnIndex === null) return id < (other.returnIndex ?? other.id);
      return other.returnIndex !== null && id < other.returnIndex && other.id < returnIndex;
    };
    if (this.#parts.some(conflicts)) return SYNTHETIC_PROCESS_ID_BASE + id;
    return process < 0 ? 2 * SYNTHETIC_PROCESS_ID_BASE + process : process;
  }
}

/** Reconstructs the events of an operation from the verdict, at their positions in the history. */
function rebuildEvents(part: CounterexampleOperation): readonly HistoryEvent[] {
  const { id, process, f, key, input, output, applied, node, servedBy, returnIndex } = part;
  const common = { process, f, ...(key !== null && { key }), ...(node !== null && { node }) };
  const time = part.invokeTime ?? 0;
  const invocation = { ...common, index: id, time, type: 'invoke', value: input } as const;
  if (returnIndex === null) return [invocation];
  const completion = { ...common, index: returnIndex, time: part.returnTime ?? time };
  const result = { ...(!applied && { applied }), ...(servedBy !== null && { servedBy }) };
  return [invocation, { ...completion, type: 'ok', value: output, ...result }];
}
