import type { EventType, HistoryEvent, Json } from '../../../../checker/index.ts';

/** One operation that completes before the next one begins. */
export interface Step {
  readonly f: string;
  readonly key?: string;
  readonly input?: Json;
  readonly output?: Json;
  readonly type?: EventType;
  readonly applied?: boolean;
  readonly node?: string;
}

/** Builds the events of a sequential history. The final reads begin at the marker `final`. */
export function buildSequentialHistory(steps: readonly (Step | 'final')[]): {
  readonly events: readonly HistoryEvent[];
  readonly finalReadsNs: number;
} {
  const events: HistoryEvent[] = [];
  let finalReadsNs = Infinity;
  for (const [process, step] of steps.entries()) {
    const index = events.length;
    if (step === 'final') {
      finalReadsNs = index;
      continue;
    }
    const { input = null, output = input, type = 'ok', applied, ...common } = step;
    const result = { value: output, ...(applied === false && { applied }) };
    events.push(
      { ...common, process, index, time: index, type: 'invoke', value: input },
      { ...common, process, index: index + 1, time: index + 1, type, ...result },
    );
  }
  return { events, finalReadsNs };
}
