import type { HistoryEvent } from '../../../checker/index.ts';
import type { ViolationTimelineData } from '../browser/data.ts';
import { truncateAndSanitize } from './texts.ts';

/** The span from the start of a fault to its healing, as recorded in the history. */
export interface FaultSpan {
  /** The fault's index, from 0; undefined if the history does not number its faults. */
  readonly fault: number | undefined;
  readonly kind: string;
  /** The kind with its shape, if any, such as `partition:bridge`. */
  readonly name: string;
  readonly victims: readonly string[];
  /** The history position of the start event. */
  readonly begin: number;
  readonly beginNs: number;
  /** Null if the fault stays active until the end. */
  end: number | null;
  endNs: number | null;
}

/** Opens or closes a span for a nemesis event. */
export function recordFaultEvent(spans: FaultSpan[], event: HistoryEvent): void {
  const { f: kind, value, index, time } = event;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
  const { phase, shape, victims, fault: number } = value as Readonly<Record<string, unknown>>;
  const fault = typeof number === 'number' ? number : undefined;
  if (phase === 'start') {
    spans.push({
      fault,
      kind,
      name: typeof shape === 'string' ? `${kind}:${shape}` : kind,
      victims: Array.isArray(victims)
        ? victims.map((one) => truncateAndSanitize(String(one), 40))
        : [],
      begin: index,
      beginNs: time,
      end: null,
      endNs: null,
    });
  } else if (phase === 'heal') {
    const open = spans.findLast((s) => s.end === null && s.kind === kind && s.fault === fault);
    if (open !== undefined) [open.end, open.endNs] = [index, time];
  }
}

export function toTimelineFault(span: FaultSpan): ViolationTimelineData['faults'][number] {
  const { fault, kind, name, victims, begin, end, beginNs, endNs } = span;
  const number = fault === undefined ? undefined : `fault ${fault + 1}`;
  const fullName = truncateAndSanitize(number === undefined ? name : `${number}, ${name}`, 80);
  return {
    name: fullName,
    shortName: number ?? truncateAndSanitize(kind, 80),
    victims,
    begin,
    end,
    beginNs,
    endNs,
  };
}
