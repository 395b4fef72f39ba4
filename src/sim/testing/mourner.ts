import type { Life, SimObserver, Stop } from '../observer.ts';

export interface Mourner extends SimObserver {
  readonly stops: readonly { readonly incarnation: Life; readonly stop: Stop }[];
  /** The events of incarnations that had not started or had already stopped. */
  readonly ghosts: readonly string[];
}

/** Creates an observer that records stops, and events of incarnations that are not running. */
export function mourner(): Mourner {
  const stops: { incarnation: Life; stop: Stop }[] = [];
  const ghosts: string[] = [];
  const living = new Set<string>();
  const textOf = ({ node, number }: Life): string => `${node}/${number}`;
  const doing =
    (what: string) =>
    (incarnation: Life): void => {
      if (!living.has(textOf(incarnation))) ghosts.push(`${textOf(incarnation)} ${what}`);
    };
  return {
    stops,
    ghosts,
    started: (incarnation) => void living.add(textOf(incarnation)),
    stopped(incarnation, stop) {
      living.delete(textOf(incarnation));
      stops.push({ incarnation, stop });
    },
    stepped: doing('stepped'),
    applied: doing('applied'),
    submitted: doing('submitted'),
    answered: doing('answered'),
  };
}
