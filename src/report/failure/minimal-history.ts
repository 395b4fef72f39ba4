import { writeJsonlLine, type HistoryEvent } from '../../../checker/index.ts';
import type { ReportedFailure, CounterexampleOperation } from '../../results/verdict.ts';
import { findPlantedBug } from '../../results/planted-bug.ts';

/** A process id far above those of any real history. */
const UNUSED_PROCESS_ID = 1_000_000_000;

/**
 * A counterexample as a history that can be checked by itself. Weak operations are invoked and never
 * complete. If the original events are added, they are used, because they have more fields than the
 * verdict.
 */
export class MinimalHistory {
  readonly #parts: readonly CounterexampleOperation[];
  /** The positions of the original events that the counterexample contains. */
  readonly #wanted: ReadonlySet<number | null>;
  readonly #originals = new Map<number, HistoryEvent>();
  /** The event that names a planted bug. */
  #mark: HistoryEvent | undefined;

  constructor(counterexample: ReportedFailure['counterexample'] | undefined) {
    this.#parts = counterexample?.operations ?? [];
    const recorded = this.#parts.filter(({ isOwn }) => !isOwn);
    this.#wanted = new Set(recorded.flatMap(({ id, returnIndex }) => [id, returnIndex ?? id]));
  }

  get plantedBug(): string | undefined {
    return this.#mark === undefined ? undefined : findPlantedBug(this.#mark);
  }

  get isComplete(): boolean {
    return this.#originals.size === this.#wanted.size;
  }

  add(event: HistoryEvent): void {
    if (findPlantedBug(event) !== undefined) this.#mark = event;
    if (this.#wanted.has(event.index)) this.#originals.set(event.index, event);
  }

  get lines(): readonly string[] {
    const events = this.#parts.flatMap((part) => {
      const process = this.#assignProcessId(part);
      const isOriginal = this.isComplete && !part.isOwn;
      return toEvents(part).map((event) => ({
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
    if (this.#parts.some(conflicts)) return UNUSED_PROCESS_ID + id;
    return process < 0 ? 2 * UNUSED_PROCESS_ID + process : process;
  }
}

/** Reconstructs the events of an operation from the verdict, at their positions in the history. */
function toEvents(part: CounterexampleOperation): readonly HistoryEvent[] {
  const { id, process, f, key, input, output, applied, node, servedBy, returnIndex } = part;
  const common = { process, f, ...(key !== null && { key }), ...(node !== null && { node }) };
  const time = part.invokeTime ?? 0;
  const invocation = { ...common, index: id, time, type: 'invoke', value: input } as const;
  if (returnIndex === null) return [invocation];
  const completion = { ...common, index: returnIndex, time: part.returnTime ?? time };
  const result = { ...(!applied && { applied }), ...(servedBy !== null && { servedBy }) };
  return [invocation, { ...completion, type: 'ok', value: output, ...result }];
}
