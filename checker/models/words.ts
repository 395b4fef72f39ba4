import type { Json } from '../history/history.ts';

/** One operation as a history holds it: a function, what is given at `invoke`, what stands at `ok`. */
export interface Word {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  /** What it says, for people. */
  readonly says: string;
  /** `"applied": false`: a condition that did not hold, and was seen. */
  readonly isObservation?: true;
  /** Several operations told at once, which are taken apart before a model sees them. */
  readonly isSeries?: true;
}

export function word(f: string, input: Json, output: Json, says: string): Word {
  return { f, input, output, says };
}

export function refused(f: string, input: Json, says: string): Word {
  return { ...word(f, input, input, says), isObservation: true };
}
