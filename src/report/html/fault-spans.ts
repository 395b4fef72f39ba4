import type { HistoryEvent } from '../../../checker/index.ts';
import type { Violation } from '../browser/data.ts';
import { displayText } from './texts.ts';

/** The span from the start of a fault to its healing, as recorded in the history. */
export interface FaultSpan {
  /** The fault's index, from 0; undefined if the history does not number its faults. */
  readonly fault: number | undefined;
  readonly kind: string;
  readonly shape: string | undefined;
  readonly victims: readonly string[];
  /** The history position of the start event. */
  readonly begin: number;
  readonly beginNs: number;
  /** Null if the fault stays active until the end. */
  readonly end: number | null;
  readonly endNs: number | null;
}

export class FaultSpans {
  readonly #spans: FaultSpan[] = [];

  get all(): readonly FaultSpan[] {
    return this.#spans;
  }

  add({ f, value, index, time }: HistoryEvent): void {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
    const { phase, shape, victims, fault } = value as Readonly<Record<string, unknown>>;
    const number = typeof fault === 'number' ? fault : undefined;
    if (phase === 'start') {
      this.#spans.push({
        fault: number,
        kind: f,
        shape: typeof shape === 'string' ? shape : undefined,
        victims: Array.isArray(victims)
          ? victims.map((victim) => displayText(String(victim), 40))
          : [],
        begin: index,
        beginNs: time,
        end: null,
        endNs: null,
      });
    } else if (phase === 'heal') {
      const open = this.#spans.findLastIndex(
        (span) => span.end === null && span.kind === f && span.fault === number,
      );
      const span = this.#spans[open];
      if (span !== undefined) this.#spans[open] = { ...span, end: index, endNs: time };
    }
  }

  /** Returns the faults in the form that the violation timeline uses. */
  named(): Violation['faults'] {
    return this.#spans.map(({ fault, kind, shape, victims, begin, end }) => ({
      name: displayText(
        `${fault === undefined ? '' : `fault ${fault + 1}, `}${formatFaultName(kind, shape)}`,
        80,
      ),
      shortName: fault === undefined ? displayText(kind, 80) : `fault ${fault + 1}`,
      victims,
      begin,
      end,
    }));
  }
}

export function formatFaultName(kind: string, shape: string | undefined): string {
  return shape === undefined ? kind : `${kind}:${shape}`;
}
