import type { Life, SimObserver, Stop } from '../observer.ts';

export interface Mourner extends SimObserver {
  readonly stops: readonly { readonly life: Life; readonly stop: Stop }[];
  /** The events of incarnations that had not started or had already stopped. */
  readonly ghosts: readonly string[];
}

/** Creates an observer that records stops, and events of incarnations that are not running. */
export function mourner(): Mourner {
  const stops: { life: Life; stop: Stop }[] = [];
  const ghosts: string[] = [];
  const living = new Set<string>();
  const textOf = ({ node, number }: Life): string => `${node}/${number}`;
  const doing =
    (what: string) =>
    (life: Life): void => {
      if (!living.has(textOf(life))) ghosts.push(`${textOf(life)} ${what}`);
    };
  return {
    stops,
    ghosts,
    started: (life) => void living.add(textOf(life)),
    stopped(life, stop) {
      living.delete(textOf(life));
      stops.push({ life, stop });
    },
    stepped: doing('stepped'),
    applied: doing('applied'),
    submitted: doing('submitted'),
    answered: doing('answered'),
  };
}
