import type { Incarnation, SimObserver, StopReason } from '../observer.ts';

export interface StopRecorder extends SimObserver {
  readonly stops: readonly { readonly incarnation: Incarnation; readonly stop: StopReason }[];
  /** The events of incarnations that had not started or had already stopped. */
  readonly strayEvents: readonly string[];
}

/** Creates an observer that records stops, and events of incarnations that are not running. */
export function makeStopRecorder(): StopRecorder {
  const stops: { incarnation: Incarnation; stop: StopReason }[] = [];
  const strayEvents: string[] = [];
  const living = new Set<string>();
  const textOf = ({ node, number }: Incarnation): string => `${node}/${number}`;
  const doing =
    (what: string) =>
    (incarnation: Incarnation): void => {
      if (!living.has(textOf(incarnation))) strayEvents.push(`${textOf(incarnation)} ${what}`);
    };
  return {
    stops,
    strayEvents,
    onNodeStarted: (incarnation) => void living.add(textOf(incarnation)),
    onNodeStopped(incarnation, stop) {
      living.delete(textOf(incarnation));
      stops.push({ incarnation, stop });
    },
    onRaftStep: doing('stepped'),
    onEntryApplied: doing('applied'),
    onClientRequest: doing('submitted'),
    onClientResponse: doing('answered'),
  };
}
