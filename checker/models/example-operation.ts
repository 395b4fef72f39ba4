import type { Json } from '../history/history.ts';

/** An example operation of a model: the function, the invocation value and the `ok` value. */
export interface Word {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  /** An explanation for help output. */
  readonly says: string;
  /** Set if the example has `"applied": false`: it observed that its condition did not hold. */
  readonly isObservation?: true;
  /** Set if the example is a batch that is split into operations before it reaches the model. */
  readonly isSeries?: true;
}

export function exampleOperation(f: string, input: Json, output: Json, description: string): Word {
  return { f, input, output, says: description };
}

export function unappliedOpExample(f: string, input: Json, description: string): Word {
  return { ...exampleOperation(f, input, input, description), isObservation: true };
}
