import type { HistoryEvent, Json } from '../../../checker/index.ts';
import type { FaultWindow } from '../../results/verdict.ts';

/** Computes when each fault was active by pairing the nemesis's `start` and `heal` events. */
export function findFaultWindows(nemesis: readonly HistoryEvent[]): readonly FaultWindow[] {
  const windows: FaultWindow[] = [];
  const open = new Map<string, number>();
  for (const event of nemesis) {
    const phase = getJsonField(event.value, 'phase');
    const id = `${event.f} ${JSON.stringify(getJsonField(event.value, 'fault') ?? null)}`;
    if (phase === 'start') {
      const shape = getJsonField(event.value, 'shape');
      const victims = getJsonField(event.value, 'victims');
      open.set(id, windows.length);
      windows.push({
        kind: event.f,
        shape: typeof shape === 'string' ? shape : null,
        victims: Array.isArray(victims) ? victims.filter((node) => typeof node === 'string') : [],
        startTime: event.time,
        healTime: null,
        start: event.index,
        heal: null,
      });
    } else if (phase === 'heal') {
      const at = open.get(id);
      const window = at === undefined ? undefined : windows[at];
      if (at === undefined || window === undefined) continue;
      windows[at] = { ...window, healTime: event.time, heal: event.index };
      open.delete(id);
    }
  }
  return windows;
}

/** Returns the faults that were active at some point between two history positions. */
export function findOverlappingFaults(
  windows: readonly FaultWindow[],
  interval: { readonly from: number; readonly to: number },
): readonly FaultWindow[] {
  return windows.filter(
    (window) => window.start < interval.to && (window.heal ?? Infinity) > interval.from,
  );
}

function getJsonField(value: Json, name: string): Json | undefined {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) return undefined;
  return (value as Readonly<Record<string, Json>>)[name];
}
